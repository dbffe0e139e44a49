#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Drives kcat. The package io.quorate.kafka.clients describes the verbs.
set -euo pipefail
verb=$1
shift
declare -A option
for argument; do option[${argument%%=*}]=${argument#*=}; done

kcat=(kcat -b "${option[bootstrap]}")
[[ ! -v option[ca] ]] || kcat+=(-X security.protocol=SSL -X "ssl.ca.location=${option[ca]}")
[[ ! -v option[cert] ]] || kcat+=(-X "ssl.certificate.location=${option[cert]}" -X "ssl.key.location=${option[key]}")
[[ ! -v option[mechanism] ]] || kcat+=(-X security.protocol=SASL_SSL -X "sasl.mechanism=${option[mechanism]}"
  -X "sasl.username=${option[user]}" -X "sasl.password=${option[secret]}")
[[ ! -v option[transaction] ]] || kcat+=(-X "transactional.id=${option[transaction]}")

case $verb in
  produce)
    exec "${kcat[@]}" -P -t "${option[topic]}" -K ' ' -X enable.idempotence=true -X "compression.codec=${option[compression]:-none}"
    ;;
  consume)
    "${kcat[@]}" -G "${option[group]}" -u -f '%p %o %k %s\n' -X auto.offset.reset=earliest -X heartbeat.interval.ms=300 \
      "${option[topic]}" &
    cat >/dev/null
    kill $!
    wait $!
    ;;
  follow)
    IFS=, read -ra topics <<<"${option[topics]}"
    readers=()
    for isolation in read_committed read_uncommitted; do
      # Without -u, it would hold its lines back. With it, it writes them in pieces, which sed joins.
      "${kcat[@]}" -G "${option[group]}$isolation" -u -f '%t %p has %o\n' -X auto.offset.reset=earliest -X "isolation.level=$isolation" \
        "${topics[@]}" 2> >(stdbuf -oL sed -nE "s/^% Reached end of topic (.*) \[(.*)] at offset /$isolation \1 \2 at /p") \
        > >(stdbuf -oL sed "s/^/$isolation /") &
      readers+=($!)
    done
    cat >/dev/null
    kill "${readers[@]}"
    ;;
  transact)
    # A run of kcat is one transaction. It commits when its input ends, unless it has got a signal.
    while read -r command keys; do
      if [[ ! -v open ]]; then
        exec 3> >(exec "${kcat[@]}" -P -t "${option[topic]}" -K ' ' >&2)
        open=$!
      fi
      if [[ $command == send ]]; then
        # It reads whole blocks, and skips empty lines.
        read -ra words <<<"$keys"
        { printf '%s value\n' "${words[@]}"; printf '\n%.0s' {1..8192}; } >&3
        echo "done"
      else
        [[ $command == commit ]] || kill "$open"
        exec 3>&-
        if wait "$open"; then echo "done"; else echo failed; fi
        unset open
      fi
    done
    ;;
  administer)
    while read -r command topic; do
      case $command in
        partitions) "${kcat[@]}" -L -t "$topic" | grep -c '^ *partition [0-9]*, leader [0-9]' ;;
        end) "${kcat[@]}" -Q -t "$topic:0:-1" | sed 's/.* offset //' ;;
      esac
    done
    ;;
esac
