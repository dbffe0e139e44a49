# One line per verb: verb|its verbs|its options|its arguments. "=" and "," separate the kinds of a value.
_quorate_table='@TABLE@'

# Sets verbs, flags and places from the line of a verb. Fails if there is no such verb.
_quorate_look_up() {
    local name below takes arguments
    while IFS='|' read -r name below takes arguments; do
        [[ $name == "$1" ]] && verbs=$below flags=$takes places=$arguments && return
    done <<<"$_quorate_table"
    return 1
}

# Sets kinds to the kinds of value of an option. Fails if it takes none.
_quorate_takes() {
    local flag
    for flag in $flags; do
        [[ $flag == "$1="* ]] && kinds=${flag#*=} && return
    done
    return 1
}

# Adds an option and its value to connection, if the command needs it to reach the cluster.
_quorate_keep() {
    local value=$2
    value=${value#[\"\']} value=${value%[\"\']}
    value=${value//\\ / }
    [[ $value == \~/* ]] && value=$HOME/${value#*/}
    case $1 in
        -b) connection+=("--bootstrap=$value") ;;
        --forward | --tls) connection+=("$1") ;;
        --bootstrap | --context | --ca-file | --server-name | --cert-file | --key-file | --key-password-file | --user | --password-file | --token-file)
            connection+=("$1=$value")
            ;;
    esac
}

# Reads the words between the command and the typed word. Sets verbs, flags and kinds to the possible values of the typed word.
_quorate_read() {
    local verb=quorate place=0 option='' word
    _quorate_look_up "$verb"
    for word in "$@"; do
        if [[ -n $option ]]; then
            _quorate_keep "$option" "$word"
            option=''
        elif [[ $word == -?* ]]; then
            [[ $word == *=* || $word == --forward || $word == --tls ]] && _quorate_keep "${word%%=*}" "${word#*=}"
            _quorate_takes "$word" && option=$word
        elif [[ $place == 0 ]] && _quorate_look_up "$verb $word"; then
            verb="$verb $word"
        else
            place=$((place + 1))
            verbs=''
        fi
    done
    if [[ -n $option ]]; then
        verbs='' flags=''
        return
    fi
    for kinds in $places; do
        [[ $place == 0 || $kinds == *+ ]] && kinds=${kinds%+} && return
        place=$((place - 1))
    done
    kinds=''
}

# Prints the completions of the typed word, except files, which the shell completes itself.
_quorate_candidates() {
    local flag kind
    case $1 in
        --*=*)
            _quorate_takes "${1%%=*}" || return
            verbs=''
            set -- "${1#*=}"
            ;;
        -*)
            for flag in $flags; do
                [[ $flag == "$1"* ]] && printf '%s\n' "${flag%%=*}"
            done
            return
            ;;
    esac
    for kind in $verbs ${kinds//,/ }; do
        case $kind in
            FILE | DIR | -) ;;
            TOPIC | PARTITION | NODE | GROUP | QUEUE | TRANSACTION | NAMESPACE | LINK | ISSUER | USER | CONTEXT)
                "$command" names "$kind" "$1" "${connection[@]}" 2>/dev/null </dev/null
                ;;
            "$1"*) printf '%s\n' "$kind" ;;
        esac
    done
}
