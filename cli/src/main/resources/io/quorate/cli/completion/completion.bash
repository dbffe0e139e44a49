# SPDX-License-Identifier: Apache-2.0
# Completes the quorate command in bash.

@FUNCTIONS@

_quorate() {
    local command=${1/#\~/$HOME} verbs flags places kinds
    local -a connection=()
    local line=${COMP_LINE:0:COMP_POINT} rest word last=-1 i
    local -a typed=()
    # Bash also splits the line at = and :, so parts without a space between them are joined again.
    for ((i = 0; i <= COMP_CWORD; i++)); do
        rest=${line#"${line%%[![:space:]]*}"}
        [[ $i == 0 || $rest != "$line" ]] && typed[++last]=''
        word=${COMP_WORDS[i]}
        ((i < COMP_CWORD)) || word=$rest
        typed[last]+=$word
        line=${rest#"$word"}
    done
    word=${typed[last]}
    _quorate_read "${typed[@]:1:last-1}"

    COMPREPLY=()
    [[ $word == --*=* ]] && _quorate_takes "${word%%=*}"
    [[ $kinds == FILE || $kinds == DIR ]] && [[ $word != -* || $word == *=* ]] && return # bash completes these by itself
    compopt +o default 2>/dev/null
    while IFS= read -r word; do
        COMPREPLY+=("$word")
    done < <(_quorate_candidates "$word")
}

complete -o default -F _quorate quorate
