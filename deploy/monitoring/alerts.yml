# Alert rules for Prometheus. Each `runbook` names the paragraph that says who is affected and what to do.
# The rules treat each job as one cluster, and the job's name must begin with "plenary".
groups:
  - name: plenary-cluster
    rules:
      - alert: PlenaryNodeDown
        expr: up{job=~"plenary.*"} == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} does not answer. Its participants have to move to other nodes."
          runbook: docs/operators/alerts.md#plenarynodedown

      - alert: PlenaryNotScraped
        expr: absent(up{job=~"plenary.*"})
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Prometheus has no Plenary targets, so no other alert can fire."
          runbook: docs/operators/alerts.md#plenarynotscraped

      - alert: PlenaryNoQuorum
        expr: |
          max by (job) (plenary_raft_quorum) == 0
          or max by (job) (up{job=~"plenary.*"}) == 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "The cluster {{ $labels.job }} has no quorum. Nobody can join or change anything."
          runbook: docs/operators/alerts.md#plenarynoquorum

      - alert: PlenaryNodeIsolated
        expr: plenary_raft_quorum == 0 and on (job) plenary_raft_quorum == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} runs, but has no contact with the majority of its cluster."
          runbook: docs/operators/alerts.md#plenarynodeisolated

      - alert: PlenaryMemberDown
        expr: max by (job) (plenary_members{status="down"}) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "The cluster {{ $labels.job }} has {{ $value }} member(s) down, and tolerates fewer failures."
          runbook: docs/operators/alerts.md#plenarymemberdown

      - alert: PlenaryLinkBlocked
        # A link to a node that is dead is not blocked.
        expr: |
          plenary_link_up == 0
          and on (job, peer) label_replace(plenary_node_info, "peer", "$1", "node_id", "(.+)")
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has no {{ $labels.link }} link to node {{ $labels.peer }}, although both run."
          runbook: docs/operators/alerts.md#plenarylinkblocked

      - alert: PlenaryLinkLossy
        # The sending node decides what is lossy or full, so that `plenary doctor` and `plenary explain` agree.
        expr: |
          (
            rate(plenary_media_link_lost_packets_total[3m]) / rate(plenary_media_link_sent_packets_total[3m])
            and avg_over_time(plenary_media_link_lossy[3m]) > 0.5
          )
          * on (job, instance) group_left (node_id) max by (job, instance, node_id) (plenary_node_info)
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "The link from node {{ $labels.node_id }} ({{ $labels.instance }}) to node {{ $labels.peer }} loses {{ $value | humanizePercentage }} of its packets."
          runbook: docs/operators/alerts.md#plenarylinklossy

      - alert: PlenaryLinkFull
        expr: |
          (8 * rate(plenary_media_link_sent_bytes_total[3m]) and avg_over_time(plenary_media_link_full[3m]) > 0.5)
          * on (job, instance) group_left (node_id) max by (job, instance, node_id) (plenary_node_info)
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "The link from node {{ $labels.node_id }} ({{ $labels.instance }}) to node {{ $labels.peer }} is full at {{ $value | humanize }}bit/s. Video is reduced or paused."
          runbook: docs/operators/alerts.md#plenarylinkfull

      - alert: PlenaryFrequentElections
        expr: max by (job) (changes(plenary_raft_term[15m])) > 5
        labels: { severity: warning }
        annotations:
          summary: "The cluster {{ $labels.job }} keeps electing new leaders."
          runbook: docs/operators/alerts.md#plenaryfrequentelections

      - alert: PlenaryNodeLagging
        expr: |
          plenary_raft_lag_entries > 1000
          and on (job, peer) label_replace(plenary_node_info, "peer", "$1", "node_id", "(.+)")
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Node {{ $labels.peer }} is {{ $value }} log entries behind the leader."
          runbook: docs/operators/alerts.md#plenarynodelagging

      - alert: PlenarySlowCommits
        expr: histogram_quantile(0.9, rate(plenary_raft_commit_seconds_bucket[5m])) > 0.5
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Changes through {{ $labels.instance }} take {{ $value | humanizeDuration }}."
          runbook: docs/operators/alerts.md#plenaryslowcommits

      - alert: PlenaryNodeOnProbation
        # The ranges bridge the trials between two probations.
        expr: |
          max_over_time(plenary_node_fault[2m]) == 1
          and on (job, instance) max_over_time(plenary_node_on_probation[2m]) == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} gets no new meetings because of the fault {{ $labels.fault }}."
          runbook: docs/operators/alerts.md#plenarynodeonprobation

      - alert: PlenaryNodeUnhealthy
        expr: plenary_node_fault == 1 and on (job, instance) plenary_node_on_probation == 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has the fault {{ $labels.fault }}, and the cluster cannot avoid this node."
          runbook: docs/operators/alerts.md#plenarynodeunhealthy

      - alert: PlenaryStateConflict
        expr: increase(plenary_directory_fingerprint_conflicts_total[1h]) > 0
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has found that the replicated states of two nodes differ."
          runbook: docs/operators/alerts.md#plenarystateconflict

      - alert: PlenaryCommandPanicked
        expr: increase(plenary_directory_panics_total[1h]) > 0
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has rejected a change because of a bug."
          runbook: docs/operators/alerts.md#plenarycommandpanicked

      - alert: PlenarySettingsDiffer
        expr: plenary_settings_differing > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} differs from another node in {{ $value }} shared setting(s)."
          runbook: docs/operators/alerts.md#plenarysettingsdiffer

      - alert: PlenaryClockJumped
        expr: max by (job) (plenary_clock_jump_unconfirmed) > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "The time of the cluster {{ $labels.job }} has jumped. If it is wrong, correct it within a day."
          runbook: docs/operators/alerts.md#plenaryclockjumped

      - alert: PlenaryClockWrong
        expr: abs(plenary_clock_error_seconds) > 10
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "The clock of {{ $labels.instance }} is off by {{ $value | humanizeDuration }}."
          runbook: docs/operators/alerts.md#plenaryclockwrong

  - name: plenary-resources
    rules:
      - alert: PlenaryNodeRestarting
        expr: changes(process_start_time_seconds{job=~"plenary.*"}[30m]) > 2
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has restarted {{ $value }} times in 30 minutes."
          runbook: docs/operators/alerts.md#plenarynoderestarting

      - alert: PlenaryDiskLow
        expr: plenary_disk_free_bytes / plenary_disk_size_bytes < 0.1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "The disk of {{ $labels.instance }} has only {{ $value | humanizePercentage }} free."
          runbook: docs/operators/alerts.md#plenarydisklow

      - alert: PlenaryDiskFull
        expr: plenary_disk_nearly_full == 1
        labels: { severity: critical }
        annotations:
          summary: "The disk of {{ $labels.instance }} is nearly full. The node takes no new participants."
          runbook: docs/operators/alerts.md#plenarydiskfull

      - alert: PlenaryMemoryWarning
        expr: plenary_memory_level == 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} uses more than 60 % of its memory limit."
          runbook: docs/operators/alerts.md#plenarymemorywarning

      - alert: PlenaryMemoryPressure
        expr: plenary_memory_level >= 2
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} is running out of memory, so the cluster refuses new content."
          runbook: docs/operators/alerts.md#plenarymemorypressure

      - alert: PlenaryTransfersRefused
        expr: sum without (direction) (rate(plenary_transfers_refused_total[2m])) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} refuses downloads or uploads, because its memory for transfers is used up."
          runbook: docs/operators/alerts.md#plenarytransfersrefused

      - alert: PlenaryOpenFiles
        expr: process_open_fds{job=~"plenary.*"} / process_max_fds > 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its limit of open files."
          runbook: docs/operators/alerts.md#plenaryopenfiles

      - alert: PlenaryWorkerOverloaded
        # A worker that sheds video has idle time again.
        expr: |
          rate(plenary_media_worker_busy_seconds_total[1m]) > 0.9
          or avg_over_time(plenary_media_worker_overloaded[1m]) > 0.5
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Media worker {{ $labels.worker }} of {{ $labels.instance }} is overloaded. Its participants get reduced video, or choppy audio."
          runbook: docs/operators/alerts.md#plenaryworkeroverloaded

      - alert: PlenaryWorkerStalling
        expr: rate(plenary_media_worker_stalls_total[2m]) > 0.5
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "Media worker {{ $labels.worker }} of {{ $labels.instance }} keeps pausing. Its participants hear gaps."
          runbook: docs/operators/alerts.md#plenaryworkerstalling

      - alert: PlenaryPacketsDropped
        expr: |
          sum by (job, instance) (rate(plenary_media_receive_dropped_total[2m])) > 5
          or sum by (job, instance) (rate(plenary_link_receive_dropped_total[2m])) > 5
        # Longer than a single burst stays in the rate.
        for: 3m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} drops {{ $value | humanize }} packets per second, because its socket buffers are full."
          runbook: docs/operators/alerts.md#plenarypacketsdropped

      - alert: PlenaryClusterBusy
        expr: avg by (job) (plenary_load_ratio) > 0.7
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "The load of the cluster {{ $labels.job }} is {{ $value | humanizePercentage }}."
          runbook: docs/operators/alerts.md#plenaryclusterbusy

      - alert: PlenaryJoinsWaiting
        expr: plenary_joins_waiting > 0
        # Longer than a change of classes.
        for: 3m
        labels: { severity: critical }
        annotations:
          summary: "Joins have been queueing on {{ $labels.instance }} for minutes, and {{ $value }} are waiting."
          runbook: docs/operators/alerts.md#plenaryjoinswaiting

      - alert: PlenaryJoinsRefused
        expr: sum by (job) (increase(plenary_joins_refused_total[5m])) > 0
        labels: { severity: critical }
        annotations:
          summary: "The cluster {{ $labels.job }} is full or too busy, and refuses new participants."
          runbook: docs/operators/alerts.md#plenaryjoinsrefused

      - alert: PlenaryQuotaNearlyUsed
        expr: max by (job, quota) (plenary_quota_used_ratio * plenary_quota_enforced) > 0.9
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The quota {{ $labels.quota }} is {{ $value | humanizePercentage }} used."
          runbook: docs/operators/alerts.md#plenaryquotanearlyused

  - name: plenary-clients
    rules:
      - alert: PlenaryCertificateExpiring
        expr: (plenary_certificate_expiry_timestamp_seconds - time() > 0) < 7 * 86400
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "The certificate for {{ $labels.domain }} on {{ $labels.instance }} expires in {{ $value | humanizeDuration }}."
          runbook: docs/operators/alerts.md#plenarycertificateexpiring

      - alert: PlenaryCertificateExpired
        expr: plenary_certificate_expiry_timestamp_seconds <= time()
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has no valid certificate for {{ $labels.domain }}. Nobody can connect."
          runbook: docs/operators/alerts.md#plenarycertificateexpired

      - alert: PlenaryMediaConnectionsFailing
        expr: |
          sum without (outcome) (increase(plenary_media_connections_total{outcome="failed"}[10m])) >= 3
          and sum without (outcome) (increase(plenary_media_connections_total{outcome="failed"}[10m]))
            > 0.25 * sum without (outcome) (increase(plenary_media_connections_total[10m]))
        labels: { severity: critical }
        annotations:
          summary: "Many participants reach {{ $labels.instance }}, but get no audio or video."
          runbook: docs/operators/alerts.md#plenarymediaconnectionsfailing

      - alert: PlenaryUdpBlocked
        expr: |
          sum without (transport, worker) (plenary_transport_sessions{transport!="udp"}) >= 5
          and sum without (transport, worker) (plenary_transport_sessions{transport="udp"}) == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "All participants of {{ $labels.instance }} use TCP or TURN. UDP is probably blocked."
          runbook: docs/operators/alerts.md#plenaryudpblocked

      - alert: PlenaryPoorCallQuality
        expr: |
          plenary_poor_quality_sessions >= 3
          and plenary_poor_quality_sessions > 0.2 * sum without (transport, worker) (plenary_transport_sessions)
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} participants of {{ $labels.instance }} have poor call quality."
          runbook: docs/operators/alerts.md#plenarypoorcallquality

      - alert: PlenaryHttpErrors
        expr: |
          sum by (job, instance) (rate(plenary_http_requests_total{status="5xx", route!="/readyz"}[5m]))
            / sum by (job, instance) (rate(plenary_http_requests_total{route!~"/readyz|/livez|/metrics"}[5m])) > 0.05
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value | humanizePercentage }} of the requests to {{ $labels.instance }} fail."
          runbook: docs/operators/alerts.md#plenaryhttperrors

      - alert: PlenaryMediaFaults
        expr: >
          sum without (worker) (increase(plenary_media_faults_total[1h])) > 0
          or sum without (worker) (increase(plenary_media_srtp_refused_packets_total[1h])) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has closed a session or dropped its packets because of a bug."
          runbook: docs/operators/alerts.md#plenarymediafaults

  - name: plenary-storage
    rules:
      - alert: PlenaryBucketFailing
        expr: sum by (job) (increase(plenary_storage_bucket_errors_total[5m])) > 0
        labels: { severity: critical }
        annotations:
          summary: "Requests of the cluster {{ $labels.job }} to its bucket fail. Files and recordings are unavailable."
          runbook: docs/operators/alerts.md#plenarybucketfailing

      - alert: PlenaryFilesUnavailable
        expr: max by (job) (plenary_storage_unavailable_files) > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} files of the cluster {{ $labels.job }} have no copy on a running node."
          runbook: docs/operators/alerts.md#plenaryfilesunavailable

      - alert: PlenaryFilesAtRisk
        expr: max by (job) (plenary_storage_lacking_copies) > 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} files of the cluster {{ $labels.job }} have too few copies."
          runbook: docs/operators/alerts.md#plenaryfilesatrisk

      - alert: PlenaryFilesDamaged
        expr: plenary_storage_damaged_copies > 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has {{ $value }} damaged files that it cannot repair."
          runbook: docs/operators/alerts.md#plenaryfilesdamaged

      - alert: PlenaryRecordingGaps
        expr: increase(plenary_recording_lost_parts_total[15m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has lost parts of a recording."
          runbook: docs/operators/alerts.md#plenaryrecordinggaps

      - alert: PlenaryAuditTrailFilling
        expr: max by (job) (plenary_audit_resident_entries) > 100000
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The cluster {{ $labels.job }} has {{ $value }} audit entries that are not archived, and drops entries at 200,000."
          runbook: docs/operators/alerts.md#plenaryaudittrailfilling

      - alert: PlenaryBackupOld
        expr: time() - max by (job) (plenary_backup_last_success_timestamp_seconds > 0) > 36 * 3600
        labels: { severity: warning }
        annotations:
          summary: "The last backup of the cluster {{ $labels.job }} is {{ $value | humanizeDuration }} old."
          runbook: docs/operators/alerts.md#plenarybackupold

      - alert: PlenaryNoBackup
        expr: max by (job) (plenary_backup_last_success_timestamp_seconds) == 0
        for: 36h
        labels: { severity: warning }
        annotations:
          summary: "The cluster {{ $labels.job }} has no backup."
          runbook: docs/operators/alerts.md#plenarynobackup

      - alert: PlenaryJobsStuck
        expr: |
          max by (job, queue) (plenary_jobs_oldest_seconds{queue=~"composites|joining|mail"}) > 6 * 3600
          or max by (job, queue) (plenary_jobs_oldest_seconds{queue=~"transcripts|summaries"}) > 24 * 3600
          or max by (job, queue) (plenary_jobs_oldest_seconds{queue!~"composites|joining|mail|transcripts|summaries"}) > 1800
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "A job in the queue {{ $labels.queue }} of the cluster {{ $labels.job }} has waited for {{ $value | humanizeDuration }}."
          runbook: docs/operators/alerts.md#plenaryjobsstuck

      - alert: PlenaryJobsFailed
        # An email to an unknown recipient needs no operator.
        expr: sum by (job, queue) (increase(plenary_job_failures_total{fault="input",queue!="mail"}[1h])) > 0
        labels: { severity: warning }
        annotations:
          summary: "The cluster {{ $labels.job }} has given up jobs in the queue {{ $labels.queue }}."
          runbook: docs/operators/alerts.md#plenaryjobsfailed

      - alert: PlenaryNodeBarred
        # A bar lapses briefly before each check of the node.
        expr: max by (job, queue) (max_over_time(plenary_jobs_barred_nodes[5m])) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} node(s) of the cluster {{ $labels.job }} can't do the jobs in the queue {{ $labels.queue }}."
          runbook: docs/operators/alerts.md#plenarynodebarred

      - alert: PlenaryMailUndelivered
        expr: |
          sum by (job) (increase(plenary_mail_attempts_total{outcome="unreachable"}[1h])) > 0
          unless sum by (job) (increase(plenary_mail_attempts_total{outcome="sent"}[1h])) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "The mail server of the cluster {{ $labels.job }} accepts no email."
          runbook: docs/operators/alerts.md#plenarymailundelivered

      - alert: PlenaryWebhooksFailing
        expr: max by (job) (plenary_webhooks_failing) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} webhook(s) of the cluster {{ $labels.job }} accept no events."
          runbook: docs/operators/alerts.md#plenarywebhooksfailing

      - alert: PlenaryTrunkNotRegistered
        expr: max by (job, trunk) (plenary_telephone_registered) == 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "The cluster {{ $labels.job }} is not registered at the telephone trunk {{ $labels.trunk }}."
          runbook: docs/operators/alerts.md#plenarytrunknotregistered

      - alert: PlenaryTelephoneCallsFailing
        expr: |
          sum by (job) (increase(plenary_telephone_one_way_calls_total[15m])) > 2
          or sum by (job) (increase(plenary_telephone_refused_total[15m])) > 2
          or sum by (job) (increase(plenary_telephone_ended_total{reason=~"unconfirmed|takeover_failed"}[15m])) > 2
        labels: { severity: warning }
        annotations:
          summary: "Telephone calls to the cluster {{ $labels.job }} are refused, have no sound, or end early."
          runbook: docs/operators/alerts.md#plenarytelephonecallsfailing
