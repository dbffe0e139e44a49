# Prometheus's alerts for Quorate; see docs/guides/monitoring.md#alerts.
# Each cluster needs a scrape job of its own, whose name begins with "quorate".
# runbook_url leads to the manual that each node serves. Replace localhost:7600 with an address that your browser reaches.
# console is a path at a node's HTTP port.
groups:
  - name: quorate-availability
    rules:
      # Service discovery drops the targets of deleted pods, so a cluster is expected for an hour after its last scrape.
      - alert: QuorateAllNodesDown
        expr: >-
          max by (job) (max_over_time(up{job=~"quorate.*"}[1h])) unless on (job) up{job=~"quorate.*"} == 1
          or absent_over_time(up{job=~"quorate.*"}[1h])
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: Prometheus reaches no node of the cluster {{ $labels.job }}.
          runbook_url: http://localhost:7600/console/docs/guides/troubleshooting.md#all-nodes-are-down

      - alert: QuorateMajorityLost
        expr: max by (job) (quorate_registry_leader_id) == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: No node of {{ $labels.job }} knows a leader of the registry, so a majority of its voters is probably missing. Bring them back; if their disks are lost for good, use quorate recover.
          runbook_url: http://localhost:7600/console/docs/guides/troubleshooting.md#a-lost-majority
          console: /console/

      # A node that is cut off knows no leaders at all, so only nodes that hear the registry's leader count.
      - alert: QuoratePartitionWithoutLeader
        expr: min by (job) (quorate_partitions_without_leader and quorate_registry_leader_id > 0) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $value }} partitions of {{ $labels.job }} have no leader and take no appends.'
          runbook_url: http://localhost:7600/console/docs/guides/troubleshooting.md#a-partition-has-no-leader
          console: /console/#/topics

      - alert: QuorateNoSpareReplica
        expr: sum by (job) (quorate_partitions_without_spare) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: One more failure stops the appends to {{ $value }} partitions of {{ $labels.job }}.
          runbook_url: http://localhost:7600/console/docs/guides/troubleshooting.md#a-node-is-down
          console: /console/#/nodes

      - alert: QuorateNodeDown
        expr: max by (job, peer) (quorate_peer_up) == 0
        for: 3m
        labels: { severity: warning }
        annotations:
          summary: No other node of {{ $labels.job }} hears node {{ $labels.peer }}.
          runbook_url: http://localhost:7600/console/docs/guides/troubleshooting.md#a-node-is-down
          console: /console/#/nodes/{{ $labels.peer }}

      - alert: QuorateNodeNotScraped
        expr: up{job=~"quorate.*"} == 0 and on (job) max by (job) (up) == 1
        for: 3m
        labels: { severity: warning }
        annotations:
          summary: Prometheus cannot scrape {{ $labels.instance }}.
          runbook_url: http://localhost:7600/console/docs/guides/troubleshooting.md#a-node-is-down
          console: /console/#/nodes

      - alert: QuorateNodeNotAdmitted
        expr: quorate_admitted == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} runs, but takes no part in the cluster.'
          runbook_url: http://localhost:7600/console/docs/guides/troubleshooting.md#a-node-is-not-admitted
          console: /console/#/nodes

      # The registry elects too, hence the 1.
      - alert: QuorateFrequentElections
        expr: sum by (job) (increase(quorate_leaderships_total[15m])) / max by (job) (quorate_partitions + 1) > 4
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The partitions of {{ $labels.job }} have changed their leader more than four times in 15 minutes, on average.
          runbook_url: http://localhost:7600/console/docs/guides/troubleshooting.md#leaders-change-often
          console: /console/#/timeline

  - name: quorate-storage
    rules:
      - alert: QuorateDiskFull
        expr: quorate_disk_full > 0
        labels: { severity: critical }
        annotations:
          summary: The disk of {{ $labels.instance }} is too full for appends.
          runbook_url: http://localhost:7600/console/docs/guides/troubleshooting.md#a-full-disk
          console: /console/#/nodes

      - alert: QuorateDiskFillsUp
        expr: predict_linear(quorate_disk_free_bytes[1h], 4 * 3600) < 256 * 2^20
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: The disk of {{ $labels.instance }} will be full within four hours.
          runbook_url: http://localhost:7600/console/docs/guides/troubleshooting.md#a-full-disk
          console: /console/#/topics

      - alert: QuorateDiskHangs
        expr: quorate_disk_stalled > 0
        labels: { severity: warning }
        annotations:
          summary: The disk of {{ $labels.instance }} does not answer.
          runbook_url: http://localhost:7600/console/docs/guides/troubleshooting.md#a-disk-that-hangs
          console: /console/#/nodes

      - alert: QuorateReplicaFailed
        expr: quorate_replicas{role="failed"} > 0
        labels: { severity: critical }
        annotations:
          summary: '{{ $value }} replicas on {{ $labels.instance }} have failed.'
          runbook_url: http://localhost:7600/console/docs/guides/troubleshooting.md#a-damaged-replica
          console: /console/#/nodes

      - alert: QuorateReplicaDamaged
        expr: quorate_replicas{role="quarantined"} > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value }} damaged replicas on {{ $labels.instance }} are still not repaired.'
          runbook_url: http://localhost:7600/console/docs/guides/troubleshooting.md#a-damaged-replica
          console: /console/#/nodes

      # The sums over instances let the leaders move.
      - alert: QuorateTopicDoesNotShrink
        expr: >-
          sum by (job, topic) (quorate_topic_compactions_waiting) > 0
          or sum by (job, topic) (quorate_topic_keyless_records) > 10000 + sum by (job, topic) (quorate_topic_keyless_records offset 1d)
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: The compaction of the topic {{ $labels.topic }} of {{ $labels.job }} waits, or records without a key pile up.
          runbook_url: http://localhost:7600/console/docs/guides/troubleshooting.md#a-compacted-topic-does-not-shrink
          console: /console/#/topics/{{ $labels.topic }}

      # A node that is cut off hears of no receipt, so only nodes that hear the registry's leader count.
      - alert: QuorateArchiveInTrouble
        expr: >-
          max by (job) (quorate_archive_overdue_seconds and quorate_registry_leader_id > 0) > 0
          or max by (job) (quorate_archive_trouble) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The backup of {{ $labels.job }} is late, or a node has trouble with the archive.
          runbook_url: http://localhost:7600/console/docs/guides/troubleshooting.md#the-backup-is-late
          console: /console/

      # A link that has never copied has the time 0. That time does not cover halted topics.
      - alert: QuorateLinkBehind
        expr: >-
          time() - max by (job, link) (quorate_link_copied_until_timestamp_seconds) > 60
          or max by (job, link) (quorate_link_halted_topics) > 0
          or max by (job, link) (quorate_link_copying_topics) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The link {{ $labels.link }} of {{ $labels.job }} is more than a minute behind its source, or has a topic that is halted or in its first copy.
          runbook_url: http://localhost:7600/console/docs/guides/troubleshooting.md#a-link-is-behind
          console: /console/#/links

  - name: quorate-speed
    rules:
      # Raise the threshold if a job's checkpoints are further apart.
      - alert: QuorateTransactionHoldsReadersBack
        expr: max by (job, topic) (quorate_topic_oldest_transaction_seconds) > 900
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: A transaction has been open in the topic {{ $labels.topic }} of {{ $labels.job }} for more than 15 minutes.
          runbook_url: http://localhost:7600/console/docs/guides/troubleshooting.md#a-transaction-holds-readers-back
          console: /console/#/topics/{{ $labels.topic }}

      - alert: QuorateSlowFlushes
        expr: histogram_quantile(0.99, rate(quorate_flush_seconds_bucket[5m])) > 0.5
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: One flush in a hundred on {{ $labels.instance }} takes longer than half a second.
          runbook_url: http://localhost:7600/console/docs/guides/troubleshooting.md#appends-are-slow
          console: /console/#/nodes

      - alert: QuorateSlowAppends
        expr: histogram_quantile(0.99, rate(quorate_append_seconds_bucket[5m])) > 0.5
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: One append in a hundred at {{ $labels.instance }} takes longer than half a second.
          runbook_url: http://localhost:7600/console/docs/guides/troubleshooting.md#appends-are-slow
          console: /console/

      - alert: QuorateFollowerLags
        expr: max by (job, peer) (quorate_follower_lag_seconds) > 30
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Node {{ $labels.peer }} of {{ $labels.job }} stays behind its leaders.
          runbook_url: http://localhost:7600/console/docs/guides/troubleshooting.md#a-follower-lags
          console: /console/#/nodes/{{ $labels.peer }}

      # The maximum over instances lets the coordinator move.
      - alert: QuorateGroupLagGrows
        expr: max by (job, group) (quorate_group_lag_records) > 1000 + max by (job, group) (quorate_group_lag_records offset 15m)
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: The consumer group {{ $labels.group }} of {{ $labels.job }} falls further and further behind.
          runbook_url: http://localhost:7600/console/docs/guides/troubleshooting.md#a-consumer-group-falls-behind
          console: /console/#/groups
      # Raise the first threshold for a queue that is worked off only now and then.
      - alert: QuorateQueueFallsBehind
        expr: >-
          max by (job, queue) (quorate_queue_longest_wait_seconds) > 900
          or max by (job, queue) (quorate_queue_retention_used_ratio) >= 0.8
          or max by (job, queue) (quorate_queue_last_loss_timestamp_seconds > 0) > time() - 3600
          or max by (job, queue) (min_over_time(quorate_queue_unsent_dead_letters[5m]) and quorate_queue_unsent_dead_letters) > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: Records of the queue {{ $labels.queue }} of {{ $labels.job }} wait for over 15 minutes, near their retention, were deleted unfinished, or cannot become dead letters.
          runbook_url: http://localhost:7600/console/docs/guides/troubleshooting.md#a-queue-stands-still
          console: /console/#/queues
      - alert: QuorateGroupsNearLimit
        expr: max by (job, limit) (quorate_group_limit_used_ratio) >= 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: A coordinator of consumer groups in {{ $labels.job }} nears its limit of {{ $labels.limit }}.
          runbook_url: http://localhost:7600/console/docs/guides/troubleshooting.md#consumer-groups-near-a-limit
          console: /console/#/groups
      - alert: QuorateNamespaceNearLimit
        expr: max by (job, prefix, limit) (quorate_namespace_held / quorate_namespace_limit) >= 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The namespace {{ $labels.prefix }} of {{ $labels.job }} nears its limit of {{ $labels.limit }}.
          runbook_url: http://localhost:7600/console/docs/guides/troubleshooting.md#a-namespace-near-a-limit
          console: /console/#/

  - name: quorate-process
    rules:
      - alert: QuorateLoopDelayed
        expr: rate(quorate_loop_delay_seconds_sum[5m]) > 0.25
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: The event loop of {{ $labels.instance }} is late for more than a quarter of the time.
          runbook_url: http://localhost:7600/console/docs/guides/troubleshooting.md#a-node-is-overloaded
          console: /console/#/nodes

      - alert: QuorateHeapNearlyFull
        expr: jvm_memory_pool_collection_used_bytes{job=~"quorate.*", pool=~"Tenured Gen|.*Old Gen"} / (jvm_memory_pool_max_bytes > 0) > 0.9
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The heap of {{ $labels.instance }} stays nearly full after a collection.
          runbook_url: http://localhost:7600/console/docs/guides/troubleshooting.md#memory-or-files-run-out

      - alert: QuorateFilesRunOut
        expr: process_open_fds{job=~"quorate.*"} / process_max_fds > 0.9
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} has nearly as many files open as it may.'
          runbook_url: http://localhost:7600/console/docs/guides/troubleshooting.md#memory-or-files-run-out

      - alert: QuorateClockWrong
        expr: abs(quorate_clock_ahead_seconds) > 5
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The clock of {{ $labels.instance }} differs from the time of the cluster by {{ $value | humanizeDuration }}.
          runbook_url: http://localhost:7600/console/docs/guides/troubleshooting.md#a-clock-is-wrong
          console: /console/#/nodes

      - alert: QuorateUpgradeUnfinished
        expr: max by (job) (quorate_feature_level_supported) > max by (job) (quorate_feature_level)
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: An upgrade of {{ $labels.job }} has been waiting for a node for an hour.
          runbook_url: http://localhost:7600/console/docs/guides/troubleshooting.md#an-upgrade-is-unfinished
          console: /console/#/nodes

  - name: quorate-security
    rules:
      - alert: QuorateCertificateExpires
        expr: '(quorate_tls_certificate_expiry_timestamp_seconds > 0) - time() < 14 * 86400'
        labels: { severity: warning }
        annotations:
          summary: The certificate of {{ $labels.instance }}, or its authority, expires in {{ $value | humanizeDuration }}.
          runbook_url: http://localhost:7600/console/docs/guides/troubleshooting.md#a-certificate-expires
          console: /console/#/nodes

      - alert: QuorateTlsReloadFails
        expr: quorate_tls_reload_failed > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} cannot use its changed TLS files.'
          runbook_url: http://localhost:7600/console/docs/guides/troubleshooting.md#a-node-cannot-use-its-tls-files
          console: /console/#/nodes

      - alert: QuorateIssuerUnreachable
        expr: max by (job, issuer) (quorate_issuer_fetch_failing) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'The keys of the issuer {{ $labels.issuer }} cannot be fetched.'
          runbook_url: http://localhost:7600/console/docs/guides/troubleshooting.md#the-keys-of-an-issuer-cannot-be-fetched
          console: /console/#/nodes

      - alert: QuorateRightsStale
        expr: quorate_security_stale > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} refuses clients, because it cannot confirm its users and rights.'
          runbook_url: http://localhost:7600/console/docs/guides/troubleshooting.md#a-node-cannot-confirm-its-rights
          console: /console/#/nodes

      - alert: QuorateAuditEventsDropped
        expr: increase(quorate_audit_dropped_events_total[15m]) > 0
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} has dropped events of the audit log.'
          runbook_url: http://localhost:7600/console/docs/guides/troubleshooting.md#audit-events-are-dropped
