# Run it with: promtool test rules alerts.test.yaml
# A series has one value a minute. In each case the trouble begins after an hour: the alert is quiet at the first time, and
# fires at the second.
rule_files: [alerts.yaml]
tests:
  - interval: 1m
    input_series:
      - { series: 'up{job="quorate", instance="a"}', values: 0x59 0x120 }
      - { series: 'up{job="quorate", instance="b"}', values: 1x59 0x120 }
    alert_rule_test: [{ alertname: QuorateAllNodesDown, eval_time: 60m, exp_alerts: [] }]
    promql_expr_test:
      - expr: count by (job) (ALERTS{alertname="QuorateAllNodesDown", alertstate="firing"})
        eval_time: 62m
        exp_samples: [{ labels: '{job="quorate"}', value: 1 }]

  # Service discovery has dropped all targets.
  - interval: 1m
    input_series:
      - { series: 'up{job="quorate", instance="a"}', values: 1x59 stale }
    alert_rule_test: [{ alertname: QuorateAllNodesDown, eval_time: 60m, exp_alerts: [] }]
    promql_expr_test:
      - expr: count (ALERTS{alertname="QuorateAllNodesDown", alertstate="firing"})
        eval_time: 62m
        exp_samples: [{ labels: '{}', value: 1 }]
      - expr: count (ALERTS{alertname="QuorateAllNodesDown", alertstate="firing"})
        eval_time: 180m
        exp_samples: [{ labels: '{}', value: 1 }]

  # Service discovery has dropped the targets of one of two clusters. It may have been removed, so the alert ends after an hour.
  - interval: 1m
    input_series:
      - { series: 'up{job="quorate/test/log", instance="a"}', values: 1x180 }
      - { series: 'up{job="quorate/shop/log", instance="a"}', values: 1x59 stale }
    alert_rule_test:
      - { alertname: QuorateAllNodesDown, eval_time: 60m, exp_alerts: [] }
      - { alertname: QuorateAllNodesDown, eval_time: 122m, exp_alerts: [] }
    promql_expr_test:
      - expr: count by (job) (ALERTS{alertname="QuorateAllNodesDown", alertstate="firing"})
        eval_time: 62m
        exp_samples: [{ labels: '{job="quorate/shop/log"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'quorate_registry_leader_id{job="quorate", instance="a"}', values: 0x59 0x120 }
      - { series: 'quorate_registry_leader_id{job="quorate", instance="b"}', values: 2x59 0x120 }
    alert_rule_test: [{ alertname: QuorateMajorityLost, eval_time: 60m, exp_alerts: [] }]
    promql_expr_test:
      - expr: count by (job) (ALERTS{alertname="QuorateMajorityLost", alertstate="firing"})
        eval_time: 62m
        exp_samples: [{ labels: '{job="quorate"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'quorate_partitions_without_leader{job="quorate", instance="a"}', values: 9x59 0x120 }
      - { series: 'quorate_registry_leader_id{job="quorate", instance="a"}', values: 0x180 }
      - { series: 'quorate_partitions_without_leader{job="quorate", instance="b"}', values: 0x59 2x120 }
      - { series: 'quorate_registry_leader_id{job="quorate", instance="b"}', values: 2x180 }
    alert_rule_test: [{ alertname: QuoratePartitionWithoutLeader, eval_time: 60m, exp_alerts: [] }]
    promql_expr_test:
      - expr: count by (job) (ALERTS{alertname="QuoratePartitionWithoutLeader", alertstate="firing"})
        eval_time: 62m
        exp_samples: [{ labels: '{job="quorate"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'quorate_partitions_without_spare{job="quorate", instance="a"}', values: 0x59 3x120 }
    alert_rule_test: [{ alertname: QuorateNoSpareReplica, eval_time: 64m, exp_alerts: [] }]
    promql_expr_test:
      - expr: count by (job) (ALERTS{alertname="QuorateNoSpareReplica", alertstate="firing"})
        eval_time: 66m
        exp_samples: [{ labels: '{job="quorate"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'quorate_peer_up{job="quorate", instance="a", peer="3"}', values: 0x59 0x120 }
      - { series: 'quorate_peer_up{job="quorate", instance="b", peer="3"}', values: 1x59 0x120 }
    alert_rule_test: [{ alertname: QuorateNodeDown, eval_time: 62m, exp_alerts: [] }]
    promql_expr_test:
      - expr: count by (job, peer) (ALERTS{alertname="QuorateNodeDown", alertstate="firing"})
        eval_time: 64m
        exp_samples: [{ labels: '{job="quorate", peer="3"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'up{job="quorate", instance="a"}', values: 0x180 }
      - { series: 'up{job="quorate", instance="b"}', values: 0x59 1x120 }
    alert_rule_test: [{ alertname: QuorateNodeNotScraped, eval_time: 62m, exp_alerts: [] }]
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="QuorateNodeNotScraped", alertstate="firing"})
        eval_time: 64m
        exp_samples: [{ labels: '{instance="a"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'quorate_admitted{job="quorate", instance="a"}', values: 1x59 0x120 }
    alert_rule_test: [{ alertname: QuorateNodeNotAdmitted, eval_time: 64m, exp_alerts: [] }]
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="QuorateNodeNotAdmitted", alertstate="firing"})
        eval_time: 66m
        exp_samples: [{ labels: '{instance="a"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'quorate_leaderships_total{job="quorate", instance="a"}', values: 0+2x59 128+10x120 }
      - { series: 'quorate_partitions{job="quorate", instance="a"}', values: 9x180 }
    alert_rule_test: [{ alertname: QuorateFrequentElections, eval_time: 60m, exp_alerts: [] }]
    promql_expr_test:
      - expr: count by (job) (ALERTS{alertname="QuorateFrequentElections", alertstate="firing"})
        eval_time: 75m
        exp_samples: [{ labels: '{job="quorate"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'quorate_disk_full{job="quorate", instance="a"}', values: 0x59 1x120 }
    alert_rule_test: [{ alertname: QuorateDiskFull, eval_time: 59m, exp_alerts: [] }]
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="QuorateDiskFull", alertstate="firing"})
        eval_time: 60m
        exp_samples: [{ labels: '{instance="a"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'quorate_disk_free_bytes{job="quorate", instance="a"}', values: 20e9-1e6x59 19.9e9-100e6x120 }
    alert_rule_test: [{ alertname: QuorateDiskFillsUp, eval_time: 60m, exp_alerts: [] }]
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="QuorateDiskFillsUp", alertstate="firing"})
        eval_time: 130m
        exp_samples: [{ labels: '{instance="a"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'quorate_disk_stalled{job="quorate", instance="a"}', values: 0x59 1x120 }
    alert_rule_test: [{ alertname: QuorateDiskHangs, eval_time: 59m, exp_alerts: [] }]
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="QuorateDiskHangs", alertstate="firing"})
        eval_time: 60m
        exp_samples: [{ labels: '{instance="a"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'quorate_replicas{job="quorate", instance="a", role="failed"}', values: 0x59 1x120 }
      - { series: 'quorate_replicas{job="quorate", instance="a", role="leader"}', values: 5x180 }
    alert_rule_test: [{ alertname: QuorateReplicaFailed, eval_time: 59m, exp_alerts: [] }]
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="QuorateReplicaFailed", alertstate="firing"})
        eval_time: 60m
        exp_samples: [{ labels: '{instance="a"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'quorate_replicas{job="quorate", instance="a", role="quarantined"}', values: 0x59 1x120 }
      - { series: 'quorate_replicas{job="quorate", instance="a", role="leader"}', values: 5x180 }
    alert_rule_test: [{ alertname: QuorateReplicaDamaged, eval_time: 74m, exp_alerts: [] }]
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="QuorateReplicaDamaged", alertstate="firing"})
        eval_time: 76m
        exp_samples: [{ labels: '{instance="a"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'quorate_flush_seconds_bucket{job="quorate", instance="a", le="0.5"}', values: 0+1000x180 }
      - { series: 'quorate_flush_seconds_bucket{job="quorate", instance="a", le="1.0"}', values: 0+1005x59 60395+1100x120 }
      - { series: 'quorate_flush_seconds_bucket{job="quorate", instance="a", le="+Inf"}', values: 0+1005x59 60395+1100x120 }
    alert_rule_test: [{ alertname: QuorateSlowFlushes, eval_time: 65m, exp_alerts: [] }]
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="QuorateSlowFlushes", alertstate="firing"})
        eval_time: 75m
        exp_samples: [{ labels: '{instance="a"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'quorate_append_seconds_bucket{job="quorate", instance="a", le="0.5"}', values: 0+1000x180 }
      - { series: 'quorate_append_seconds_bucket{job="quorate", instance="a", le="1.0"}', values: 0+1005x59 60395+1100x120 }
      - { series: 'quorate_append_seconds_bucket{job="quorate", instance="a", le="+Inf"}', values: 0+1005x59 60395+1100x120 }
    alert_rule_test: [{ alertname: QuorateSlowAppends, eval_time: 65m, exp_alerts: [] }]
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="QuorateSlowAppends", alertstate="firing"})
        eval_time: 75m
        exp_samples: [{ labels: '{instance="a"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'quorate_follower_lag_seconds{job="quorate", instance="a", peer="3"}', values: 20x59 40x120 }
    alert_rule_test: [{ alertname: QuorateFollowerLags, eval_time: 64m, exp_alerts: [] }]
    promql_expr_test:
      - expr: count by (job, peer) (ALERTS{alertname="QuorateFollowerLags", alertstate="firing"})
        eval_time: 66m
        exp_samples: [{ labels: '{job="quorate", peer="3"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'quorate_group_lag_records{job="quorate", instance="a", group="billing"}', values: 50000x59 stale }
      - { series: 'quorate_group_lag_records{job="quorate", instance="b", group="billing"}', values: _x60 50000+500x120 }
    alert_rule_test: [{ alertname: QuorateGroupLagGrows, eval_time: 70m, exp_alerts: [] }]
    promql_expr_test:
      - expr: count by (job, group) (ALERTS{alertname="QuorateGroupLagGrows", alertstate="firing"})
        eval_time: 80m
        exp_samples: [{ labels: '{job="quorate", group="billing"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'quorate_group_limit_used_ratio{job="quorate", instance="a", limit="offsets"}', values: 0.79x59 0.8x2 0x120 }
      - { series: 'quorate_group_limit_used_ratio{job="quorate", instance="b", limit="offsets"}', values: 0.1x62 0.8x120 }
      - { series: 'quorate_group_limit_used_ratio{job="quorate", instance="b", limit="groups"}', values: 0.5x180 }
    alert_rule_test: [{ alertname: QuorateGroupsNearLimit, eval_time: 64m, exp_alerts: [] }]
    promql_expr_test:
      - expr: count by (job, limit) (ALERTS{alertname="QuorateGroupsNearLimit", alertstate="firing"})
        eval_time: 66m
        exp_samples: [{ labels: '{job="quorate", limit="offsets"}', value: 1 }]

  # The leader of the registry changes while the alert is pending.
  - interval: 1m
    input_series:
      - { series: 'quorate_namespace_held{job="quorate", instance="a", prefix="shop.", limit="groups"}', values: 79x59 80x2 stale }
      - { series: 'quorate_namespace_limit{job="quorate", instance="a", prefix="shop.", limit="groups"}', values: 100x62 stale }
      - { series: 'quorate_namespace_held{job="quorate", instance="b", prefix="shop.", limit="groups"}', values: _x63 80x60 }
      - { series: 'quorate_namespace_limit{job="quorate", instance="b", prefix="shop.", limit="groups"}', values: _x63 100x60 }
      - { series: 'quorate_namespace_held{job="quorate", instance="a", prefix="ads.", limit="groups"}', values: 900x180 }
    alert_rule_test: [{ alertname: QuorateNamespaceNearLimit, eval_time: 64m, exp_alerts: [] }]
    promql_expr_test:
      - expr: count by (job, prefix, limit) (ALERTS{alertname="QuorateNamespaceNearLimit", alertstate="firing"})
        eval_time: 66m
        exp_samples: [{ labels: '{job="quorate", prefix="shop.", limit="groups"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'quorate_topic_compactions_waiting{job="quorate", instance="a", topic="users"}', values: 0x59 1x29 stale }
      - { series: 'quorate_topic_compactions_waiting{job="quorate", instance="b", topic="users"}', values: _x90 1x90 }
    alert_rule_test: [{ alertname: QuorateTopicDoesNotShrink, eval_time: 115m, exp_alerts: [] }]
    promql_expr_test:
      - expr: count by (job, topic) (ALERTS{alertname="QuorateTopicDoesNotShrink", alertstate="firing"})
        eval_time: 125m
        exp_samples: [{ labels: '{job="quorate", topic="users"}', value: 1 }]

  # One transaction stays open while its partition's leader moves. Another topic always has a young one.
  - interval: 1m
    input_series:
      - { series: 'quorate_topic_oldest_transaction_seconds{job="quorate", instance="a", topic="held"}', values: 0+60x16 stale }
      - { series: 'quorate_topic_oldest_transaction_seconds{job="quorate", instance="b", topic="held"}', values: _x17 1020+60x3 stale }
      - { series: 'quorate_topic_oldest_transaction_seconds{job="quorate", instance="a", topic="busy"}', values: 300x30 }
    alert_rule_test:
      - { alertname: QuorateTransactionHoldsReadersBack, eval_time: 15m, exp_alerts: [] }
      - { alertname: QuorateTransactionHoldsReadersBack, eval_time: 22m, exp_alerts: [] }
    promql_expr_test:
      - expr: count by (job, topic) (ALERTS{alertname="QuorateTransactionHoldsReadersBack", alertstate="firing"})
        eval_time: 17m
        exp_samples: [{ labels: '{job="quorate", topic="held"}', value: 1 }]

  # Four queues fall behind in four ways, and recover. A fifth is only busy.
  - interval: 1m
    input_series:
      - { series: 'quorate_queue_longest_wait_seconds{job="quorate", instance="a", queue="late"}', values: 0+60x30 0x60 }
      - { series: 'quorate_queue_retention_used_ratio{job="quorate", instance="a", queue="old"}', values: 0.5x15 0.9x15 0x60 }
      - { series: 'quorate_queue_last_loss_timestamp_seconds{job="quorate", instance="a", queue="lossy"}', values: 0x15 960x75 }
      - { series: 'quorate_queue_longest_wait_seconds{job="quorate", instance="a", queue="busy"}', values: 300x90 }
      - { series: 'quorate_queue_unsent_dead_letters{job="quorate", instance="a", queue="refused"}', values: 0x11 2x19 0x60 }
      - { series: 'quorate_queue_unsent_dead_letters{job="quorate", instance="a", queue="busy"}', values: 0x17 1x2 0x70 }
    alert_rule_test:
      - { alertname: QuorateQueueFallsBehind, eval_time: 15m, exp_alerts: [] }
      - { alertname: QuorateQueueFallsBehind, eval_time: 80m, exp_alerts: [] }
    promql_expr_test:
      - expr: count by (job, queue) (ALERTS{alertname="QuorateQueueFallsBehind", queue="late"}) * on (job) group_left count by (job) (ALERTS{alertname="QuorateQueueFallsBehind", alertstate="firing"})
        eval_time: 20m
        exp_samples: [{ labels: '{job="quorate", queue="late"}', value: 4 }]

  # Records without a key count only while they grow from one day to the next.
  - interval: 1m
    input_series:
      - { series: 'quorate_topic_keyless_records{job="quorate", instance="a", topic="old"}', values: 90000x1530 }
      - { series: 'quorate_topic_keyless_records{job="quorate", instance="a", topic="new"}', values: 0x1449 20000x80 }
    promql_expr_test:
      - expr: count by (topic) (ALERTS{alertname="QuorateTopicDoesNotShrink", alertstate="firing"})
        eval_time: 1520m
        exp_samples: [{ labels: '{topic="new"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'quorate_loop_delay_seconds_sum{job="quorate", instance="a"}', values: 0+3x59 207+30x120 }
    alert_rule_test: [{ alertname: QuorateLoopDelayed, eval_time: 65m, exp_alerts: [] }]
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="QuorateLoopDelayed", alertstate="firing"})
        eval_time: 75m
        exp_samples: [{ labels: '{instance="a"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'jvm_memory_pool_collection_used_bytes{job="quorate", instance="a", pool="Tenured Gen"}', values: 80x59 95x120 }
      - { series: 'jvm_memory_pool_max_bytes{job="quorate", instance="a", pool="Tenured Gen"}', values: 100x180 }
      - { series: 'jvm_memory_pool_collection_used_bytes{job="quorate", instance="a", pool="Survivor Space"}', values: 10x180 }
      - { series: 'jvm_memory_pool_max_bytes{job="quorate", instance="a", pool="Survivor Space"}', values: 10x180 }
    alert_rule_test: [{ alertname: QuorateHeapNearlyFull, eval_time: 64m, exp_alerts: [] }]
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="QuorateHeapNearlyFull", alertstate="firing"})
        eval_time: 66m
        exp_samples: [{ labels: '{instance="a"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'process_open_fds{job="quorate", instance="a"}', values: 800x59 1000x120 }
      - { series: 'process_max_fds{job="quorate", instance="a"}', values: 1024x180 }
    alert_rule_test: [{ alertname: QuorateFilesRunOut, eval_time: 64m, exp_alerts: [] }]
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="QuorateFilesRunOut", alertstate="firing"})
        eval_time: 66m
        exp_samples: [{ labels: '{instance="a"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'quorate_clock_ahead_seconds{job="quorate", instance="a"}', values: 2x59 -9x120 }
    alert_rule_test: [{ alertname: QuorateClockWrong, eval_time: 64m, exp_alerts: [] }]
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="QuorateClockWrong", alertstate="firing"})
        eval_time: 66m
        exp_samples: [{ labels: '{instance="a"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'quorate_feature_level_supported{job="quorate", instance="a"}', values: 2x59 3x120 }
      - { series: 'quorate_feature_level{job="quorate", instance="a"}', values: 2x180 }
    alert_rule_test: [{ alertname: QuorateUpgradeUnfinished, eval_time: 119m, exp_alerts: [] }]
    promql_expr_test:
      - expr: count by (job) (ALERTS{alertname="QuorateUpgradeUnfinished", alertstate="firing"})
        eval_time: 121m
        exp_samples: [{ labels: '{job="quorate"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'quorate_tls_certificate_expiry_timestamp_seconds{job="quorate", instance="a"}', values: 1213200x180 }
      - { series: 'quorate_tls_certificate_expiry_timestamp_seconds{job="quorate", instance="b"}', values: 0x180 }
    alert_rule_test: [{ alertname: QuorateCertificateExpires, eval_time: 59m, exp_alerts: [] }]
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="QuorateCertificateExpires", alertstate="firing"})
        eval_time: 61m
        exp_samples: [{ labels: '{instance="a"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'quorate_tls_reload_failed{job="quorate", instance="a"}', values: 0x59 1x120 }
    alert_rule_test: [{ alertname: QuorateTlsReloadFails, eval_time: 64m, exp_alerts: [] }]
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="QuorateTlsReloadFails", alertstate="firing"})
        eval_time: 66m
        exp_samples: [{ labels: '{instance="a"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'quorate_issuer_fetch_failing{job="quorate", instance="a", issuer="corp"}', values: 0x59 1x120 }
    alert_rule_test: [{ alertname: QuorateIssuerUnreachable, eval_time: 74m, exp_alerts: [] }]
    promql_expr_test:
      - expr: count by (issuer) (ALERTS{alertname="QuorateIssuerUnreachable", alertstate="firing"})
        eval_time: 76m
        exp_samples: [{ labels: '{issuer="corp"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'quorate_security_stale{job="quorate", instance="a"}', values: 0x59 1x120 }
    alert_rule_test: [{ alertname: QuorateRightsStale, eval_time: 60m, exp_alerts: [] }]
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="QuorateRightsStale", alertstate="firing"})
        eval_time: 62m
        exp_samples: [{ labels: '{instance="a"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'quorate_audit_dropped_events_total{job="quorate", instance="a"}', values: 7x59 9x120 }
    alert_rule_test: [{ alertname: QuorateAuditEventsDropped, eval_time: 59m, exp_alerts: [] }]
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="QuorateAuditEventsDropped", alertstate="firing"})
        eval_time: 61m
        exp_samples: [{ labels: '{instance="a"}', value: 1 }]

  # Node a is cut off.
  - interval: 1m
    input_series:
      - { series: 'quorate_archive_overdue_seconds{job="quorate", instance="a"}', values: 60+60x180 }
      - { series: 'quorate_registry_leader_id{job="quorate", instance="a"}', values: 0x180 }
      - { series: 'quorate_archive_overdue_seconds{job="quorate", instance="b"}', values: 0x59 60+60x120 }
      - { series: 'quorate_registry_leader_id{job="quorate", instance="b"}', values: 2x180 }
    alert_rule_test: [{ alertname: QuorateArchiveInTrouble, eval_time: 64m, exp_alerts: [] }]
    promql_expr_test:
      - expr: count by (job) (ALERTS{alertname="QuorateArchiveInTrouble", alertstate="firing"})
        eval_time: 66m
        exp_samples: [{ labels: '{job="quorate"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'quorate_archive_trouble{job="quorate", instance="a", kind="MISSING"}', values: 0x59 1x120 }
    alert_rule_test: [{ alertname: QuorateArchiveInTrouble, eval_time: 64m, exp_alerts: [] }]
    promql_expr_test:
      - expr: count by (job) (ALERTS{alertname="QuorateArchiveInTrouble", alertstate="firing"})
        eval_time: 66m
        exp_samples: [{ labels: '{job="quorate"}', value: 1 }]

  # The time stands still, and the metadata gets a new leader while the alert is pending.
  - interval: 1m
    input_series:
      - { series: 'quorate_link_copied_until_timestamp_seconds{job="quorate", instance="a", link="old"}', values: 0+60x60 3600 3600 3600 stale }
      - { series: 'quorate_link_copied_until_timestamp_seconds{job="quorate", instance="b", link="old"}', values: _x64 0x120 }
    alert_rule_test: [{ alertname: QuorateLinkBehind, eval_time: 66m, exp_alerts: [] }]
    promql_expr_test:
      - expr: count by (job, link) (ALERTS{alertname="QuorateLinkBehind", alertstate="firing"})
        eval_time: 67m
        exp_samples: [{ labels: '{job="quorate", link="old"}', value: 1 }]

  # A new link never copies.
  - interval: 1m
    input_series:
      - { series: 'quorate_link_copied_until_timestamp_seconds{job="quorate", instance="a", link="old"}', values: _x60 0x120 }
    alert_rule_test: [{ alertname: QuorateLinkBehind, eval_time: 64m, exp_alerts: [] }]
    promql_expr_test:
      - expr: count by (job, link) (ALERTS{alertname="QuorateLinkBehind", alertstate="firing"})
        eval_time: 66m
        exp_samples: [{ labels: '{job="quorate", link="old"}', value: 1 }]

  # A topic halts, and the others go on.
  - interval: 1m
    input_series:
      - { series: 'quorate_link_copied_until_timestamp_seconds{job="quorate", instance="a", link="old"}', values: 0+60x180 }
      - { series: 'quorate_link_halted_topics{job="quorate", instance="a", link="old"}', values: 0x59 1x120 }
    alert_rule_test: [{ alertname: QuorateLinkBehind, eval_time: 64m, exp_alerts: [] }]
    promql_expr_test:
      - expr: count by (job, link) (ALERTS{alertname="QuorateLinkBehind", alertstate="firing"})
        eval_time: 66m
        exp_samples: [{ labels: '{job="quorate", link="old"}', value: 1 }]

  # A new topic stays in its first copy, and the others go on.
  - interval: 1m
    input_series:
      - { series: 'quorate_link_copied_until_timestamp_seconds{job="quorate", instance="a", link="old"}', values: 0+60x180 }
      - { series: 'quorate_link_copying_topics{job="quorate", instance="a", link="old"}', values: 0x59 1x120 }
    alert_rule_test: [{ alertname: QuorateLinkBehind, eval_time: 64m, exp_alerts: [] }]
    promql_expr_test:
      - expr: count by (job, link) (ALERTS{alertname="QuorateLinkBehind", alertstate="firing"})
        eval_time: 66m
        exp_samples: [{ labels: '{job="quorate", link="old"}', value: 1 }]
