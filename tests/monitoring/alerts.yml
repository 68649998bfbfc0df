# Tests of the alert rules, for `promtool test rules`. In each test, no alert fires at first, although the values may be
# close to the threshold or cross it briefly. At the end, exactly the listed alerts fire.
rule_files: [../../deploy/monitoring/alerts.yml]
evaluation_interval: 1m

tests:
  - name: PlenaryNodeDown
    interval: 1m
    input_series:
      - { series: 'up{job="plenary",instance="a"}', values: 1x9 0 1x9 0x10 }
      - { series: 'up{job="plenary",instance="b"}', values: 1x30 }
    promql_expr_test:
      - { expr: &firing 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 10m, exp_samples: [] }
      - { expr: *firing, eval_time: 30m, exp_samples: [{ labels: '{alertname="PlenaryNodeDown"}', value: 1 }] }

  - name: PlenaryNotScraped
    interval: 1m
    input_series:
      - { series: 'up{job="plenary",instance="a"}', values: 1x15 stale }
    promql_expr_test:
      - { expr: *firing, eval_time: 15m, exp_samples: [] }
      - { expr: *firing, eval_time: 30m, exp_samples: [{ labels: '{alertname="PlenaryNotScraped"}', value: 1 }] }

  - name: PlenaryNoQuorum
    interval: 1m
    input_series:
      - { series: 'plenary_raft_quorum{job="plenary",instance="a"}', values: 1x9 0 1x9 0x10 }
      - { series: 'plenary_raft_quorum{job="plenary",instance="b"}', values: 1x9 0 1x9 stale }
      - { series: 'plenary_raft_quorum{job="plenary",instance="c"}', values: 1x9 0 1x9 stale }
      - { series: 'up{job="plenary",instance="a"}', values: 1x30 }
      - { series: 'up{job="plenary",instance="b"}', values: 1x19 0x10 }
      - { series: 'up{job="plenary",instance="c"}', values: 1x19 0x10 }
    promql_expr_test:
      - { expr: *firing, eval_time: 10m, exp_samples: [] }
      - expr: *firing
        eval_time: 30m
        exp_samples:
          - { labels: '{alertname="PlenaryNoQuorum"}', value: 1 }
          - { labels: '{alertname="PlenaryNodeDown"}', value: 2 }

  - name: PlenaryNodeIsolated
    interval: 1m
    input_series:
      - &up { series: 'up{job="plenary",instance="a"}', values: 1x70 }
      - { series: 'plenary_raft_quorum{job="plenary",instance="a"}', values: 1x19 0x10 }
      - { series: 'plenary_raft_quorum{job="plenary",instance="b"}', values: 1x30 }
    promql_expr_test:
      - { expr: *firing, eval_time: 15m, exp_samples: [] }
      - { expr: *firing, eval_time: 30m, exp_samples: [{ labels: '{alertname="PlenaryNodeIsolated"}', value: 1 }] }

  - name: PlenaryMemberDown
    interval: 1m
    input_series:
      - *up
      - { series: 'plenary_members{job="plenary",instance="a",status="down"}', values: 0x9 1x20 }
      - { series: 'plenary_members{job="plenary",instance="a",status="up"}', values: 2x30 }
    promql_expr_test:
      - { expr: *firing, eval_time: 15m, exp_samples: [] }
      - { expr: *firing, eval_time: 30m, exp_samples: [{ labels: '{alertname="PlenaryMemberDown"}', value: 1 }] }

  - name: PlenaryLinkBlocked
    interval: 1m
    input_series:
      - *up
      - { series: 'plenary_link_up{job="plenary",instance="a",link="media",peer="2"}', values: 1x19 0x10 }
      - { series: 'plenary_node_info{job="plenary",instance="b",node_id="2"}', values: 1x30 }
      - { series: 'plenary_link_up{job="plenary",instance="a",link="control",peer="3"}', values: 0x30 }
    promql_expr_test:
      - { expr: *firing, eval_time: 15m, exp_samples: [] }
      - { expr: *firing, eval_time: 30m, exp_samples: [{ labels: '{alertname="PlenaryLinkBlocked"}', value: 1 }] }

  - name: PlenaryLinkLossy
    interval: 1m
    input_series:
      - *up
      - &sender { series: 'plenary_node_info{job="plenary",instance="a",node_id="1",zone="x"}', values: 1x30 }
      - { series: 'plenary_media_link_lossy{job="plenary",instance="a",peer="2"}', values: 0x12 1 0x5 1x10 }
      - { series: 'plenary_media_link_sent_packets_total{job="plenary",instance="a",peer="2"}', values: 0+6000x30 }
      - { series: 'plenary_media_link_lost_packets_total{job="plenary",instance="a",peer="2"}', values: 0x19 600+600x10 }
      # An almost idle link.
      - { series: 'plenary_media_link_lossy{job="plenary",instance="a",peer="3"}', values: 0x30 }
      - { series: 'plenary_media_link_sent_packets_total{job="plenary",instance="a",peer="3"}', values: 0+60x30 }
      - { series: 'plenary_media_link_lost_packets_total{job="plenary",instance="a",peer="3"}', values: 0+9x30 }
    promql_expr_test:
      - { expr: *firing, eval_time: 15m, exp_samples: [] }
      - { expr: *firing, eval_time: 30m, exp_samples: [{ labels: '{alertname="PlenaryLinkLossy"}', value: 1 }] }
    alert_rule_test:
      - eval_time: 30m
        alertname: PlenaryLinkLossy
        exp_alerts:
          - exp_labels: { job: plenary, instance: a, node_id: "1", peer: "2", severity: warning }
            exp_annotations:
              summary: The link from node 1 (a) to node 2 loses 10% of its packets.
              runbook: docs/operators/alerts.md#plenarylinklossy

  - name: PlenaryLinkFull
    interval: 1m
    input_series:
      - *up
      - *sender
      - { series: 'plenary_media_link_full{job="plenary",instance="a",peer="2"}', values: 0x12 1 0x5 1x10 }
      - { series: 'plenary_media_link_sent_bytes_total{job="plenary",instance="a",peer="2"}', values: 0+30000000x30 }
      # A link at the operator's limit.
      - { series: 'plenary_media_link_full{job="plenary",instance="a",peer="3"}', values: 0x30 }
      - { series: 'plenary_media_link_paused_tracks{job="plenary",instance="a",peer="3"}', values: 9x30 }
      - { series: 'plenary_media_link_sent_bytes_total{job="plenary",instance="a",peer="3"}', values: 0+30000000x30 }
    promql_expr_test:
      - { expr: *firing, eval_time: 15m, exp_samples: [] }
      - { expr: *firing, eval_time: 30m, exp_samples: [{ labels: '{alertname="PlenaryLinkFull"}', value: 1 }] }
    alert_rule_test:
      - eval_time: 30m
        alertname: PlenaryLinkFull
        exp_alerts:
          - exp_labels: { job: plenary, instance: a, node_id: "1", peer: "2", severity: warning }
            exp_annotations:
              summary: The link from node 1 (a) to node 2 is full at 4Mbit/s. Video is reduced or paused.
              runbook: docs/operators/alerts.md#plenarylinkfull

  - name: PlenaryFrequentElections
    interval: 1m
    input_series:
      - *up
      - { series: 'plenary_raft_term{job="plenary",instance="a"}', values: 1x9 2+1x4 6x5 7+1x9 }
    promql_expr_test:
      - { expr: *firing, eval_time: 15m, exp_samples: [] }
      - { expr: *firing, eval_time: 30m, exp_samples: [{ labels: '{alertname="PlenaryFrequentElections"}', value: 1 }] }

  - name: PlenaryNodeLagging
    interval: 1m
    input_series:
      - *up
      - { series: 'plenary_raft_lag_entries{job="plenary",instance="a",peer="2"}', values: 900x19 2000x10 }
      - { series: 'plenary_node_info{job="plenary",instance="b",node_id="2"}', values: 1x30 }
      - { series: 'plenary_raft_lag_entries{job="plenary",instance="a",peer="3"}', values: 9000x30 }
    promql_expr_test:
      - { expr: *firing, eval_time: 15m, exp_samples: [] }
      - { expr: *firing, eval_time: 30m, exp_samples: [{ labels: '{alertname="PlenaryNodeLagging"}', value: 1 }] }

  - name: PlenarySlowCommits
    interval: 1m
    input_series:
      - *up
      - { series: 'plenary_raft_commit_seconds_bucket{job="plenary",instance="a",le="0.5"}', values: 0+60x15 900x15 }
      - { series: 'plenary_raft_commit_seconds_bucket{job="plenary",instance="a",le="1"}', values: 0+60x31 }
      - { series: 'plenary_raft_commit_seconds_bucket{job="plenary",instance="a",le="+Inf"}', values: 0+60x31 }
    promql_expr_test:
      - { expr: *firing, eval_time: 15m, exp_samples: [] }
      - { expr: *firing, eval_time: 30m, exp_samples: [{ labels: '{alertname="PlenarySlowCommits"}', value: 1 }] }

  - name: PlenaryNodeOnProbation
    interval: 1m
    input_series:
      - *up
      - { series: 'plenary_node_fault{job="plenary",instance="a",fault="media_unreachable"}', values: 0x12 1 1 0x4 1x6 0 1x2 }
      - { series: 'plenary_node_fault{job="plenary",instance="a",fault="slow_disk"}', values: 0x30 }
      - { series: 'plenary_node_on_probation{job="plenary",instance="a"}', values: 0x12 1 1 0x4 1x6 0 1x2 }
      - { series: 'plenary_node_on_probation{job="plenary",instance="b"}', values: 0x30 }
    promql_expr_test:
      - { expr: *firing, eval_time: 15m, exp_samples: [] }
      - { expr: *firing, eval_time: 30m, exp_samples: [{ labels: '{alertname="PlenaryNodeOnProbation"}', value: 1 }] }

  - name: PlenaryNodeUnhealthy
    interval: 1m
    input_series:
      - *up
      - { series: 'plenary_node_fault{job="plenary",instance="a",fault="slow_disk"}', values: 0x13 1 1 0x3 1x10 }
      - { series: 'plenary_node_fault{job="plenary",instance="a",fault="lagging"}', values: 0x30 }
      - { series: 'plenary_node_on_probation{job="plenary",instance="a"}', values: 0x30 }
    promql_expr_test:
      - { expr: *firing, eval_time: 15m, exp_samples: [] }
      - { expr: *firing, eval_time: 30m, exp_samples: [{ labels: '{alertname="PlenaryNodeUnhealthy"}', value: 1 }] }

  - name: PlenaryStateConflict
    interval: 1m
    input_series:
      - *up
      - { series: 'plenary_directory_fingerprint_conflicts_total{job="plenary",instance="a"}', values: 0x19 1x10 }
    promql_expr_test:
      - { expr: *firing, eval_time: 15m, exp_samples: [] }
      - { expr: *firing, eval_time: 30m, exp_samples: [{ labels: '{alertname="PlenaryStateConflict"}', value: 1 }] }

  - name: PlenaryCommandPanicked
    interval: 1m
    input_series:
      - *up
      - { series: 'plenary_directory_panics_total{job="plenary",instance="a"}', values: 0x19 1x10 }
    promql_expr_test:
      - { expr: *firing, eval_time: 15m, exp_samples: [] }
      - { expr: *firing, eval_time: 30m, exp_samples: [{ labels: '{alertname="PlenaryCommandPanicked"}', value: 1 }] }

  - name: PlenarySettingsDiffer
    interval: 1m
    input_series:
      - *up
      - { series: 'plenary_settings_differing{job="plenary",instance="a"}', values: 0x4 2x25 }
    promql_expr_test:
      - { expr: *firing, eval_time: 15m, exp_samples: [] }
      - { expr: *firing, eval_time: 30m, exp_samples: [{ labels: '{alertname="PlenarySettingsDiffer"}', value: 1 }] }

  - name: PlenaryClockJumped
    interval: 1m
    input_series:
      - *up
      - { series: 'plenary_clock_jump_unconfirmed{job="plenary",instance="a"}', values: 0x4 1x10 }
    promql_expr_test:
      - { expr: *firing, eval_time: 8m, exp_samples: [] }
      - { expr: *firing, eval_time: 12m, exp_samples: [{ labels: '{alertname="PlenaryClockJumped"}', value: 1 }] }

  - name: PlenaryClockWrong
    interval: 1m
    input_series:
      - *up
      - { series: 'plenary_clock_error_seconds{job="plenary",instance="a"}', values: 9x19 -3600x10 }
    promql_expr_test:
      - { expr: *firing, eval_time: 15m, exp_samples: [] }
      - { expr: *firing, eval_time: 30m, exp_samples: [{ labels: '{alertname="PlenaryClockWrong"}', value: 1 }] }

  - name: PlenaryNodeRestarting
    interval: 1m
    input_series:
      - *up
      - { series: 'process_start_time_seconds{job="plenary",instance="a"}', values: 1x4 2x4 3x9 4x10 }
    promql_expr_test:
      - { expr: *firing, eval_time: 15m, exp_samples: [] }
      - { expr: *firing, eval_time: 30m, exp_samples: [{ labels: '{alertname="PlenaryNodeRestarting"}', value: 1 }] }

  - name: PlenaryDiskLow
    interval: 1m
    input_series:
      - *up
      - { series: 'plenary_disk_free_bytes{job="plenary",instance="a"}', values: 11x15 9x14 }
      - { series: 'plenary_disk_size_bytes{job="plenary",instance="a"}', values: 100x30 }
    promql_expr_test:
      - { expr: *firing, eval_time: 15m, exp_samples: [] }
      - { expr: *firing, eval_time: 30m, exp_samples: [{ labels: '{alertname="PlenaryDiskLow"}', value: 1 }] }

  - name: PlenaryDiskFull
    interval: 1m
    input_series:
      - *up
      - { series: 'plenary_disk_nearly_full{job="plenary",instance="a"}', values: 0x19 1x10 }
    promql_expr_test:
      - { expr: *firing, eval_time: 15m, exp_samples: [] }
      - { expr: *firing, eval_time: 30m, exp_samples: [{ labels: '{alertname="PlenaryDiskFull"}', value: 1 }] }

  - name: PlenaryMemoryWarning
    interval: 1m
    input_series:
      - *up
      - { series: 'plenary_memory_level{job="plenary",instance="a"}', values: 0x9 1x20 }
    promql_expr_test:
      - { expr: *firing, eval_time: 15m, exp_samples: [] }
      - { expr: *firing, eval_time: 30m, exp_samples: [{ labels: '{alertname="PlenaryMemoryWarning"}', value: 1 }] }

  - name: PlenaryMemoryPressure
    interval: 1m
    input_series:
      - *up
      - { series: 'plenary_memory_level{job="plenary",instance="a"}', values: 0x19 2x10 }
    promql_expr_test:
      - { expr: *firing, eval_time: 15m, exp_samples: [] }
      - { expr: *firing, eval_time: 30m, exp_samples: [{ labels: '{alertname="PlenaryMemoryPressure"}', value: 1 }] }

  - name: PlenaryTransfersRefused
    interval: 1m
    input_series:
      - *up
      - { series: 'plenary_transfers_refused_total{job="plenary",instance="a",direction="download"}', values: 0x11 9x7 10+9x10 }
    promql_expr_test:
      - { expr: *firing, eval_time: 15m, exp_samples: [] }
      - { expr: *firing, eval_time: 30m, exp_samples: [{ labels: '{alertname="PlenaryTransfersRefused"}', value: 1 }] }

  - name: PlenaryOpenFiles
    interval: 1m
    input_series:
      - *up
      - { series: 'process_open_fds{job="plenary",instance="a"}', values: 79x19 81x10 }
      - { series: 'process_max_fds{job="plenary",instance="a"}', values: 100x30 }
    promql_expr_test:
      - { expr: *firing, eval_time: 15m, exp_samples: [] }
      - { expr: *firing, eval_time: 30m, exp_samples: [{ labels: '{alertname="PlenaryOpenFiles"}', value: 1 }] }

  - name: PlenaryWorkerOverloaded
    interval: 1m
    input_series:
      - *up
      - { series: 'plenary_media_worker_busy_seconds_total{job="plenary",instance="a",worker="0"}', values: 0+50x19 1008+58x10 }
    promql_expr_test:
      - { expr: *firing, eval_time: 15m, exp_samples: [] }
      - { expr: *firing, eval_time: 30m, exp_samples: [{ labels: '{alertname="PlenaryWorkerOverloaded"}', value: 1 }] }

  - name: PlenaryWorkerOverloaded while it sheds video
    interval: 1m
    input_series:
      - *up
      - { series: 'plenary_media_worker_busy_seconds_total{job="plenary",instance="a",worker="0"}', values: 0+42x30 }
      - { series: 'plenary_media_worker_overloaded{job="plenary",instance="a",worker="0"}', values: 0x13 1 0x4 1x10 }
    promql_expr_test:
      - { expr: *firing, eval_time: 15m, exp_samples: [] }
      - { expr: *firing, eval_time: 30m, exp_samples: [{ labels: '{alertname="PlenaryWorkerOverloaded"}', value: 1 }] }

  - name: PlenaryWorkerStalling
    interval: 1m
    input_series:
      - *up
      - { series: 'plenary_media_worker_stalls_total{job="plenary",instance="a",worker="0"}', values: 0+10x19 290+100x10 }
    promql_expr_test:
      - { expr: *firing, eval_time: 15m, exp_samples: [] }
      - { expr: *firing, eval_time: 30m, exp_samples: [{ labels: '{alertname="PlenaryWorkerStalling"}', value: 1 }] }

  - name: PlenaryPacketsDropped
    interval: 1m
    input_series:
      - *up
      - { series: 'plenary_media_receive_dropped_total{job="plenary",instance="a",worker="0",socket="main"}', values: 0x12 9000x6 9000+1000x10 }
    promql_expr_test:
      - { expr: *firing, eval_time: 15m, exp_samples: [] }
      - { expr: *firing, eval_time: 30m, exp_samples: [{ labels: '{alertname="PlenaryPacketsDropped"}', value: 1 }] }

  - name: PlenaryPacketsDropped between nodes
    interval: 1m
    input_series:
      - *up
      - { series: 'plenary_link_receive_dropped_total{job="plenary",instance="a",link="media"}', values: 0x12 9000x6 9000+1000x10 }
    promql_expr_test:
      - { expr: *firing, eval_time: 15m, exp_samples: [] }
      - { expr: *firing, eval_time: 30m, exp_samples: [{ labels: '{alertname="PlenaryPacketsDropped"}', value: 1 }] }

  - name: PlenaryClusterBusy
    interval: 1m
    input_series:
      - *up
      - { series: 'plenary_load_ratio{job="plenary",instance="a"}', values: 0.9x30 }
      - { series: 'plenary_load_ratio{job="plenary",instance="b"}', values: 0.4x9 0.8x20 }
    promql_expr_test:
      - { expr: *firing, eval_time: 15m, exp_samples: [] }
      - { expr: *firing, eval_time: 30m, exp_samples: [{ labels: '{alertname="PlenaryClusterBusy"}', value: 1 }] }

  - name: PlenaryJoinsWaiting
    interval: 1m
    input_series:
      - *up
      - { series: 'plenary_joins_waiting{job="plenary",instance="a"}', values: 0x12 2000 900 100 0x3 300x10 }
    promql_expr_test:
      - { expr: *firing, eval_time: 15m, exp_samples: [] }
      - { expr: *firing, eval_time: 30m, exp_samples: [{ labels: '{alertname="PlenaryJoinsWaiting"}', value: 1 }] }

  - name: PlenaryJoinsRefused
    interval: 1m
    input_series:
      - *up
      - { series: 'plenary_joins_refused_total{job="plenary",instance="a"}', values: 3x27 5x2 }
    promql_expr_test:
      - { expr: *firing, eval_time: 15m, exp_samples: [] }
      - { expr: *firing, eval_time: 30m, exp_samples: [{ labels: '{alertname="PlenaryJoinsRefused"}', value: 1 }] }

  - name: PlenaryQuotaNearlyUsed
    interval: 1m
    input_series:
      - *up
      - { series: 'plenary_quota_used_ratio{job="plenary",instance="a",quota="a"}', values: 0.8x19 0.95x10 }
      - { series: 'plenary_quota_enforced{job="plenary",instance="a",quota="a"}', values: 1x30 }
      - { series: 'plenary_quota_used_ratio{job="plenary",instance="a",quota="b"}', values: 2x30 }
      - { series: 'plenary_quota_enforced{job="plenary",instance="a",quota="b"}', values: 0x30 }
    promql_expr_test:
      - { expr: *firing, eval_time: 15m, exp_samples: [] }
      - { expr: *firing, eval_time: 30m, exp_samples: [{ labels: '{alertname="PlenaryQuotaNearlyUsed"}', value: 1 }] }

  - name: PlenaryCertificateExpiring
    interval: 1m
    input_series:
      - *up
      - { series: 'plenary_certificate_expiry_timestamp_seconds{job="plenary",instance="a",domain="a"}', values: 605800x30 }
    promql_expr_test:
      - { expr: *firing, eval_time: 15m, exp_samples: [] }
      - { expr: *firing, eval_time: 30m, exp_samples: [{ labels: '{alertname="PlenaryCertificateExpiring"}', value: 1 }] }

  - name: PlenaryCertificateExpired
    interval: 1m
    input_series:
      - *up
      - { series: 'plenary_certificate_expiry_timestamp_seconds{job="plenary",instance="a",domain="a"}', values: 9000000x19 1000x10 }
    promql_expr_test:
      - { expr: *firing, eval_time: 15m, exp_samples: [] }
      - { expr: *firing, eval_time: 30m, exp_samples: [{ labels: '{alertname="PlenaryCertificateExpired"}', value: 1 }] }

  - name: PlenaryMediaConnectionsFailing
    interval: 1m
    input_series:
      - *up
      - { series: 'plenary_media_connections_total{job="plenary",instance="a",outcome="failed"}', values: 0+1x30 }
      - { series: 'plenary_media_connections_total{job="plenary",instance="a",outcome="connected"}', values: 0+10x17 170x12 }
      - { series: 'plenary_media_connections_total{job="plenary",instance="b",outcome="failed"}', values: 0x9 1x20 }
      - { series: 'plenary_media_connections_total{job="plenary",instance="b",outcome="connected"}', values: 0x30 }
    promql_expr_test:
      - { expr: *firing, eval_time: 15m, exp_samples: [] }
      - { expr: *firing, eval_time: 30m, exp_samples: [{ labels: '{alertname="PlenaryMediaConnectionsFailing"}', value: 1 }] }

  - name: PlenaryUdpBlocked
    interval: 1m
    input_series:
      - *up
      - { series: 'plenary_transport_sessions{job="plenary",instance="a",transport="udp",worker="0"}', values: 1x19 0x10 }
      - { series: 'plenary_transport_sessions{job="plenary",instance="a",transport="tcp",worker="0"}', values: 3x30 }
      - { series: 'plenary_transport_sessions{job="plenary",instance="a",transport="turn",worker="1"}', values: 2x30 }
    promql_expr_test:
      - { expr: *firing, eval_time: 15m, exp_samples: [] }
      - { expr: *firing, eval_time: 30m, exp_samples: [{ labels: '{alertname="PlenaryUdpBlocked"}', value: 1 }] }

  - name: PlenaryPoorCallQuality
    interval: 1m
    input_series:
      - *up
      - { series: 'plenary_poor_quality_sessions{job="plenary",instance="a"}', values: 3x19 5x10 }
      - { series: 'plenary_transport_sessions{job="plenary",instance="a",transport="udp",worker="0"}', values: 20x30 }
      - { series: 'plenary_poor_quality_sessions{job="plenary",instance="b"}', values: 1x30 }
      - { series: 'plenary_transport_sessions{job="plenary",instance="b",transport="udp",worker="0"}', values: 2x30 }
    promql_expr_test:
      - { expr: *firing, eval_time: 15m, exp_samples: [] }
      - { expr: *firing, eval_time: 30m, exp_samples: [{ labels: '{alertname="PlenaryPoorCallQuality"}', value: 1 }] }

  - name: PlenaryHttpErrors
    interval: 1m
    input_series:
      - *up
      - { series: 'plenary_http_requests_total{job="plenary",instance="a",route="/a",status="2xx"}', values: 0+100x30 }
      - { series: 'plenary_http_requests_total{job="plenary",instance="a",route="/a",status="5xx"}', values: 0+1x14 34+20x15 }
      - { series: 'plenary_http_requests_total{job="plenary",instance="a",route="/readyz",status="5xx"}', values: 0+50x30 }
    promql_expr_test:
      - { expr: *firing, eval_time: 15m, exp_samples: [] }
      - { expr: *firing, eval_time: 30m, exp_samples: [{ labels: '{alertname="PlenaryHttpErrors"}', value: 1 }] }

  - name: PlenaryMediaFaults
    interval: 1m
    input_series:
      - *up
      - { series: 'plenary_media_faults_total{job="plenary",instance="a",worker="0"}', values: 0x19 1x10 }
    promql_expr_test:
      - { expr: *firing, eval_time: 15m, exp_samples: [] }
      - { expr: *firing, eval_time: 30m, exp_samples: [{ labels: '{alertname="PlenaryMediaFaults"}', value: 1 }] }

  - name: PlenaryMediaFaults for a reused SRTP index
    interval: 1m
    input_series:
      - *up
      - { series: 'plenary_media_srtp_refused_packets_total{job="plenary",instance="a",worker="0"}', values: 0x19 1x10 }
    promql_expr_test:
      - { expr: *firing, eval_time: 15m, exp_samples: [] }
      - { expr: *firing, eval_time: 30m, exp_samples: [{ labels: '{alertname="PlenaryMediaFaults"}', value: 1 }] }

  - name: PlenaryBucketFailing
    interval: 1m
    input_series:
      - *up
      - { series: 'plenary_storage_bucket_errors_total{job="plenary",instance="a"}', values: 2x26 3+1x3 }
    promql_expr_test:
      - { expr: *firing, eval_time: 15m, exp_samples: [] }
      - { expr: *firing, eval_time: 30m, exp_samples: [{ labels: '{alertname="PlenaryBucketFailing"}', value: 1 }] }

  - name: PlenaryFilesUnavailable
    interval: 1m
    input_series:
      - *up
      - { series: 'plenary_storage_unavailable_files{job="plenary",instance="a"}', values: 0x4 1x10 }
    promql_expr_test:
      - { expr: *firing, eval_time: 8m, exp_samples: [] }
      - { expr: *firing, eval_time: 12m, exp_samples: [{ labels: '{alertname="PlenaryFilesUnavailable"}', value: 1 }] }

  - name: PlenaryFilesAtRisk
    interval: 1m
    input_series:
      - *up
      - { series: 'plenary_storage_lacking_copies{job="plenary",instance="a"}', values: 0x4 7x70 }
    promql_expr_test:
      - { expr: *firing, eval_time: 60m, exp_samples: [] }
      - { expr: *firing, eval_time: 70m, exp_samples: [{ labels: '{alertname="PlenaryFilesAtRisk"}', value: 1 }] }

  - name: PlenaryFilesDamaged
    interval: 1m
    input_series:
      - *up
      - { series: 'plenary_storage_damaged_copies{job="plenary",instance="a"}', values: 0x4 1x70 }
    promql_expr_test:
      - { expr: *firing, eval_time: 60m, exp_samples: [] }
      - { expr: *firing, eval_time: 70m, exp_samples: [{ labels: '{alertname="PlenaryFilesDamaged"}', value: 1 }] }

  - name: PlenaryRecordingGaps
    interval: 1m
    input_series:
      - *up
      - { series: 'plenary_recording_lost_parts_total{job="plenary",instance="a"}', values: 0x19 4x10 }
    promql_expr_test:
      - { expr: *firing, eval_time: 15m, exp_samples: [] }
      - { expr: *firing, eval_time: 30m, exp_samples: [{ labels: '{alertname="PlenaryRecordingGaps"}', value: 1 }] }

  - name: PlenaryAuditTrailFilling
    interval: 1m
    input_series:
      - *up
      - { series: 'plenary_audit_resident_entries{job="plenary",instance="a"}', values: 9000x19 120000x10 }
    promql_expr_test:
      - { expr: *firing, eval_time: 22m, exp_samples: [] }
      - { expr: *firing, eval_time: 30m, exp_samples: [{ labels: '{alertname="PlenaryAuditTrailFilling"}', value: 1 }] }

  - name: PlenaryMailUndelivered
    interval: 1m
    input_series:
      - *up
      - { series: 'plenary_mail_attempts_total{job="plenary",instance="a",outcome="unreachable"}', values: 0x4 1+1x25 }
      - { series: 'plenary_mail_attempts_total{job="plenary",instance="a",outcome="sent"}', values: 9x30 }
    promql_expr_test:
      - { expr: *firing, eval_time: 15m, exp_samples: [] }
      - { expr: *firing, eval_time: 30m, exp_samples: [{ labels: '{alertname="PlenaryMailUndelivered"}', value: 1 }] }

  - name: PlenaryJobsStuck
    interval: 1m
    input_series:
      - *up
      - { series: 'plenary_jobs_oldest_seconds{job="plenary",instance="a",queue="callbacks"}', values: 900+60x30 }
      - { series: 'plenary_jobs_oldest_seconds{job="plenary",instance="a",queue="composites"}', values: 20700+60x30 }
      - { series: 'plenary_jobs_oldest_seconds{job="plenary",instance="a",queue="joining"}', values: 7200x30 }
    promql_expr_test:
      - { expr: *firing, eval_time: 15m, exp_samples: [] }
      - { expr: *firing, eval_time: 30m, exp_samples: [{ labels: '{alertname="PlenaryJobsStuck"}', value: 2 }] }

  - name: PlenaryJobsFailed
    interval: 1m
    input_series:
      - *up
      - { series: 'plenary_job_failures_total{job="plenary",instance="a",fault="input",queue="composites"}', values: 0x20 1x10 }
      - { series: 'plenary_job_failures_total{job="plenary",instance="a",fault="input",queue="mail"}', values: 0+1x30 }
      - { series: 'plenary_job_failures_total{job="plenary",instance="a",fault="node",queue="composites"}', values: 0+1x30 }
    promql_expr_test:
      - { expr: *firing, eval_time: 15m, exp_samples: [] }
      - { expr: *firing, eval_time: 30m, exp_samples: [{ labels: '{alertname="PlenaryJobsFailed"}', value: 1 }] }

  - name: PlenaryNodeBarred
    interval: 1m
    input_series:
      - *up
      - { series: 'plenary_jobs_barred_nodes{job="plenary",instance="a",queue="composites"}', values: 0x4 1x9 0 1x15 }
    promql_expr_test:
      - { expr: *firing, eval_time: 15m, exp_samples: [] }
      - { expr: *firing, eval_time: 30m, exp_samples: [{ labels: '{alertname="PlenaryNodeBarred"}', value: 1 }] }

  - name: PlenaryTrunkNotRegistered
    interval: 1m
    input_series:
      - *up
      - { series: 'plenary_telephone_registered{job="plenary",instance="a",trunk="campus"}', values: 1x4 0x25 }
      - { series: 'plenary_telephone_registered{job="plenary",instance="b",trunk="campus"}', values: 0x5 1x10 0x13 }
    promql_expr_test:
      - { expr: *firing, eval_time: 15m, exp_samples: [] }
      - { expr: *firing, eval_time: 30m, exp_samples: [{ labels: '{alertname="PlenaryTrunkNotRegistered"}', value: 1 }] }

  - name: PlenaryTelephoneCallsFailing
    interval: 1m
    input_series:
      - *up
      - { series: 'plenary_telephone_ended_total{job="plenary",instance="a",reason="caller"}', values: 0+1x30 }
      - { series: 'plenary_telephone_one_way_calls_total{job="plenary",instance="a"}', values: 0x9 1x10 1+1x9 }
    promql_expr_test:
      - { expr: *firing, eval_time: 15m, exp_samples: [] }
      - { expr: *firing, eval_time: 30m, exp_samples: [{ labels: '{alertname="PlenaryTelephoneCallsFailing"}', value: 1 }] }

  - name: PlenaryWebhooksFailing
    interval: 1m
    input_series:
      - *up
      - { series: 'plenary_webhooks_failing{job="plenary",instance="a"}', values: 0x4 1x25 }
    promql_expr_test:
      - { expr: *firing, eval_time: 15m, exp_samples: [] }
      - { expr: *firing, eval_time: 30m, exp_samples: [{ labels: '{alertname="PlenaryWebhooksFailing"}', value: 1 }] }
