# Rules for Prometheus. The job that scrapes the members is named cairn.
groups:
  - name: cairn
    rules:
      - alert: CairnMemberDown
        expr: up{job="cairn"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not answer; start it, and see cairn cluster status"
      - alert: CairnMemberStopped
        expr: cairn_node_state == 2
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has stopped by itself; its last line on standard error says why"
      - alert: CairnNoLeader
        expr: cairn_leader < 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} knows no leader: writes wait; see cairn cluster status"
      - alert: CairnElections
        expr: changes(cairn_term[10m]) > 3
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} sees frequent elections: look for pauses of machines, slow disks and lost packets"
      - alert: CairnMemberBehind
        # Indices are comparable only within a cluster.
        expr: >-
          max by (cluster_id) (cairn_committed_index * ignoring (cluster_id) group_right () (cairn_cluster_info == 1))
          - on (cluster_id) group_right () (cairn_applied_index * ignoring (cluster_id) group_right () (cairn_cluster_info == 1))
          > 100000
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is {{ $value }} entries behind"
      - alert: CairnStateNearlyFull
        expr: cairn_state_used_bytes / cairn_state_limit_bytes > 0.9
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "the state of {{ $labels.instance }} is {{ $value | humanizePercentage }} full; delete keys or raise state.memory.max"
      - alert: CairnStateFull
        expr: increase(cairn_state_full_refusals_total[5m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} refuses writes because its state is full; delete keys or raise state.memory.max"
      - alert: CairnVolumeFull
        expr: max_over_time(cairn_volume_full[5m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} refuses writes because its volume is full; delete data or free space"
      - alert: CairnTimersWaiting
        expr: max_over_time(cairn_timers_waiting[5m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} runs timers late for lack of room; delete data, free space or raise state.memory.max"
      - alert: CairnVolumeNearlyFull
        expr: cairn_volume_headroom_bytes < 0.1 * cairn_disk_used_bytes
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is short of disk space; delete data or free space"
      - alert: CairnFallbackDropped
        expr: cairn_snapshot_fallback_dropped > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has given up its fallback snapshot for lack of space; delete data or free space"
      - alert: CairnSnapshotRepaired
        expr: cairn_snapshot_repairs_total > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has repaired a damaged snapshot file since its start; check its disk"
      - alert: CairnPagesLost
        expr: cairn_pages_lost > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has lost pages and refuses writes; check its disk, and if that lasts, restore a backup or salvage its rows"
      - alert: CairnWritesStalled
        expr: rate(cairn_write_stall_seconds_total[5m]) > 0.25
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} holds writes back {{ $value | humanizePercentage }} of the time; cairn stat DIR says why"
      - alert: CairnDegraded
        expr: cairn_fallbacks > 0
        labels: {severity: info}
        annotations:
          summary: "{{ $labels.instance }} runs without a native or memory feature; its log names the cause"
      - alert: CairnLogDamaged
        expr: cairn_faulty_ranges > 0
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has damaged entries that no other member has repaired; examine its disk"
      - alert: CairnSnapshotsFail
        expr: increase(cairn_snapshot_failures_total[30m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} could not write a snapshot, and keeps the log until it can; look for a full disk"
      - alert: CairnSnapshotDamaged
        expr: increase(cairn_snapshots_damaged_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has found a damaged snapshot; examine its disk"
      - alert: CairnMemberSick
        expr: cairn_member_condition >= 4
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "a disk or the state machine of {{ $labels.instance }} does not keep up; /ready and cairn cluster status say why"
      - alert: CairnDiverged
        expr: increase(cairn_divergences_total[1h]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has seen members give different results; cairn cluster status names them and the entries"
      - alert: CairnDiskSlow
        expr: rate(cairn_force_time_seconds_total[5m]) / rate(cairn_forces_total[5m]) > 0.02
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "an fsync of the log takes {{ $value | humanizeDuration }} on {{ $labels.instance }}"
      - alert: CairnClockOff
        expr: abs(cairn_clock_offset_seconds) > 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "the clock of {{ $labels.instance }} and that of the log differ by {{ $value }} s; keys and timers follow the log's: correct the clock, or if it is right, set log.time.resync"
      - alert: CairnCertificateExpiring
        expr: cairn_tls_expiry_seconds < 7 * 86400 and cairn_tls_mode > 0
        labels: {severity: critical}
        annotations:
          summary: "the certificate of {{ $labels.instance }} or its CA expires within a week; replace the files, which needs no restart"
      - alert: CairnCertificateUnusable
        expr: cairn_tls_certificate_problem > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "the certificate files of {{ $labels.instance }} are damaged, or peers will refuse them; its log says why"
      - alert: CairnErrors
        expr: increase(cairn_errors_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has new errors; cairn stat DIR shows them"
