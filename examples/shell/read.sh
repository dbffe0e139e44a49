#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Follows partition 0 of a topic. Prints each record once, with the position from which a later run goes on.
(($# == 2 || $# == 3)) || { echo 'usage: read.sh http://HOST:PORT,... TOPIC [GROUP:OFFSET]' >&2; exit 1; }
source "$(dirname "$0")/cluster.sh"
position=${3:-}

# Prints server-sent events until the node fails or falls silent. A node sends a sign of life every two seconds.
events() {
    request -sN --connect-timeout 6 --speed-time 6 --speed-limit 1 -H "Last-Event-ID: $position" "${nodes[0]}$topic/partitions/0/follow"
}

# Whether the record $1 stands for a lost one. A record with any content does not, whatever its headers.
is_lost() {
    [[ $1 == *quorate.lost* ]] &&
        jq -e '.key == null and .keyBase64 == null and .value == "" and .headers == [{name: "quorate.lost", value: ""}]' <<<"$1" >/dev/null
}

while true; do
    id=$position event=record data='' refusal=''
    while IFS= read -r line; do
        case $line in
            'id: '*) id=${line#id: } ;;
            'id:'*) id=${line#id:} ;; # No event, only a position that also tells of lost records.
            'event: '*) event=${line#event: } ;;
            'data: '*) data=${line#data: } ;;
            '{'*) refusal=$line ;; # The request itself is refused.
            '') # Only an empty line completes an event. A broken connection may have cut off the last one.
                [[ $event != refusal ]] || refusal=$data
                if [[ $event == record ]] && is_lost "$data"; then
                    fail "record $(jq -r .offset <<<"$data") is lost; to go on after it, give the position $id"
                fi
                [[ $event != record || -z $data ]] || printf '{"position":"%s",%s\n' "$id" "${data#\{}"
                position=$id event=record data=''
                ;;
        esac
    done < <(events)
    recover "$refusal"
done
