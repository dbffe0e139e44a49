#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Appends each line of the standard input to partition 0 of a topic, exactly once and in order.
(($# == 2)) || { echo 'usage: write.sh http://HOST:PORT,... TOPIC < lines' >&2; exit 1; }
source "$(dirname "$0")/cluster.sh"

# The group id $1 keeps the requests away from a later topic with the same name.
write() {
    local producer=$(($(od -An -N8 -td8 /dev/urandom) & (2 ** 63 - 1) | 1)) sequence=0 since line request
    call "$topic/partitions/0/tail"
    since=$(jq -r .highWatermark <<<"$answer")
    while IFS= read -r line || [[ $line ]]; do
        printf -v request '{"groupId":%d,"producerId":%d,"baseSequence":%d,"triedSinceOffset":%d,"records":[{"valueBase64":"%s"}]}' \
            "$1" "$producer" "$sequence" "$since" "$(printf %s "$line" | base64 | tr -d '\n')"
        # The partition knows a batch by its producer id and sequence, so call may send it again.
        call "$topic/partitions/0/records" "$request"
        printf '%s\n' "$answer"
        sequence=$((sequence + 1))
        since=$(jq -r .nextOffset <<<"$answer")
    done
}

call "$topic"
write "$(jq -r '.topic.partitions[0].groupId' <<<"$answer")"
