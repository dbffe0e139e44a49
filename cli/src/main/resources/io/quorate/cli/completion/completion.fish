# SPDX-License-Identifier: Apache-2.0
# Completes the quorate command in fish.

# One line per verb: verb|its verbs|its options|its arguments. "=" and "," separate the kinds of a value.
set -g __quorate_table (string split \n '@TABLE@')

# Prints the verbs, options and arguments of a verb, one line each. Fails if there is no such verb.
function __quorate_look_up
    for line in $__quorate_table
        set -l parts (string split '|' -- $line)
        if test "$parts[1]" = "$argv"
            printf '%s\n' $parts[2..4]
            return
        end
    end
    return 1
end

# Prints the kinds of value of an option. Fails if it takes none. Arguments: the option, then all options of the verb.
function __quorate_takes
    for flag in $argv[2..]
        set -l parts (string split -m 1 = -- $flag)
        if test "$parts[1]" = "$argv[1]"; and set -q parts[2]
            echo $parts[2]
            return
        end
    end
    return 1
end

function __quorate_complete
    set -l words (commandline -opc)
    set -l command (string replace -r '^~' $HOME -- $words[1])
    set -l typed (commandline -ct)
    set -l verb quorate
    set -l entry (__quorate_look_up quorate)
    set -l flags (string split -n ' ' -- $entry[2])
    set -l place 1
    set -l option
    set -l connection # the options that the command needs to reach the cluster
    set -l needed --forward --tls --bootstrap --context --ca-file --server-name --cert-file --key-file --key-password-file --user --password-file --token-file
    for word in $words[2..]
        if set -q option[1]
            test "$option" = -b; and set option --bootstrap
            contains -- $option $needed; and set -a connection $option=(string replace -r -- '^~/' $HOME/ $word)
            set -e option
        else if string match -q -- '-?*' $word
            if __quorate_takes $word $flags >/dev/null
                set option $word
            else if contains -- (string replace -r -- '=.*' '' $word) $needed
                set -a connection $word
            end
        else if test $place = 1; and set -l below (__quorate_look_up "$verb $word")
            set verb "$verb $word"
            set entry $below
            set flags (string split -n ' ' -- $entry[2])
        else
            set place (math $place + 1)
        end
    end

    set -l kinds
    set -l before # of the word, what stays
    if set -q option[1]
        set kinds (__quorate_takes $option $flags)
    else if string match -q -- '--*=*' $typed
        set -l parts (string split -m 1 = -- $typed)
        set kinds (__quorate_takes $parts[1] $flags)
        set before $parts[1]=
        set typed $parts[2]
    else if string match -q -- '-*' $typed
        string replace -r '=.*' '' -- $flags
        return
    else
        set -l places (string split -n ' ' -- $entry[3])
        if test $place -gt (count $places); and string match -q -- '*+' "$places[-1]"
            set place (count $places)
        end
        set kinds (string trim -r -c + -- "$places[$place]")
        test $place = 1; and string split -n ' ' -- $entry[1]
    end
    for kind in (string split -n , -- $kinds)
        switch $kind
            case FILE
                __fish_complete_path "$typed"
            case DIR
                __fish_complete_directories "$typed"
            case TOPIC PARTITION NODE GROUP QUEUE TRANSACTION NAMESPACE LINK ISSUER USER CONTEXT
                $command names $kind "$typed" $connection 2>/dev/null </dev/null
            case -
            case '*'
                echo $kind
        end
    end | string replace -r '^' -- "$before"
end

complete -c quorate -f -a '(__quorate_complete)'
