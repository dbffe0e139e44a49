#compdef quorate
# SPDX-License-Identifier: Apache-2.0
# Completes the quorate command in zsh: source it, or put it into a directory of $fpath as _quorate.

@FUNCTIONS@

# Sets kinds and found from the words of the line before the typed word.
_quorate_ask() {
    emulate -L sh
    local verbs flags places
    local -a connection=()
    local typed=$1
    shift
    _quorate_read "$@"
    found=$(_quorate_candidates "$typed")
    case $typed in
        --*=*) _quorate_takes "${typed%%=*}" ;;
        -*) kinds='' ;;
    esac
}

_quorate() {
    local command=${words[1]/#\~/$HOME} kinds found
    _quorate_ask "$PREFIX" "${(@)words[2,CURRENT-1]}"
    [[ $PREFIX == --*=* ]] && compset -P '*='
    case $kinds in
        FILE) _files ;;
        DIR) _files -/ ;;
        *) [[ -n $found ]] && compadd -- "${(f)found}" ;;
    esac
}

if [[ ${funcstack[1]} == _quorate ]]; then
    _quorate "$@"
else
    (( $+functions[compdef] )) || { autoload -Uz compinit && compinit }
    compdef _quorate quorate
fi
