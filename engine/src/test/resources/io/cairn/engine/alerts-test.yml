# Run by ArchiveTest with promtool, beside a copy of the rules.
rule_files: [alerts.yml]
tests:
  - name: two clusters and a single node, of which only one member lags
    interval: 1m
    input_series:
      - {series: 'cairn_cluster_info{instance="a0",cluster_id="a"}', values: '1+0x10'}
      - {series: 'cairn_committed_index{instance="a0"}', values: '900000+0x10'}
      - {series: 'cairn_applied_index{instance="a0"}', values: '900000+0x10'}
      - {series: 'cairn_cluster_info{instance="a1",cluster_id="a"}', values: '1+0x10'}
      - {series: 'cairn_committed_index{instance="a1"}', values: '700000+0x10'}
      - {series: 'cairn_applied_index{instance="a1"}', values: '700000+0x10'}
      - {series: 'cairn_cluster_info{instance="b0",cluster_id="b"}', values: '1+0x10'}
      - {series: 'cairn_committed_index{instance="b0"}', values: '5+0x10'}
      - {series: 'cairn_applied_index{instance="b0"}', values: '5+0x10'}
      - {series: 'cairn_cluster_info{instance="single"}', values: '0+0x10'}
      - {series: 'cairn_committed_index{instance="single"}', values: '7+0x10'}
      - {series: 'cairn_applied_index{instance="single"}', values: '7+0x10'}
    alert_rule_test:
      - alertname: CairnMemberBehind
        eval_time: 8m
        exp_alerts:
          - exp_labels: {severity: warning, instance: a1, cluster_id: a}
            exp_annotations: {summary: a1 is 200000 entries behind}
  - name: one state is full
    interval: 1m
    input_series:
      - {series: 'cairn_state_used_bytes{instance="a0"}', values: '95+0x10'}
      - {series: 'cairn_state_limit_bytes{instance="a0"}', values: '100+0x10'}
      - {series: 'cairn_state_full_refusals_total{instance="a0"}', values: '0+3x10'}
      - {series: 'cairn_state_used_bytes{instance="b0"}', values: '50+0x10'}
      - {series: 'cairn_state_limit_bytes{instance="b0"}', values: '100+0x10'}
      - {series: 'cairn_state_full_refusals_total{instance="b0"}', values: '4+0x10'}
    alert_rule_test:
      - alertname: CairnStateNearlyFull
        eval_time: 8m
        exp_alerts:
          - exp_labels: {severity: warning, instance: a0}
            exp_annotations: {summary: the state of a0 is 95% full; delete keys or raise state.memory.max}
      - alertname: CairnStateFull
        eval_time: 8m
        exp_alerts:
          - exp_labels: {severity: critical, instance: a0}
            exp_annotations: {summary: a0 refuses writes because its state is full; delete keys or raise state.memory.max}
  - name: one volume is short and one was full a moment ago
    interval: 1m
    input_series:
      - {series: 'cairn_volume_full{instance="a0"}', values: '0+0x10'}
      - {series: 'cairn_snapshot_fallback_dropped{instance="a0"}', values: '1+0x10'}
      - {series: 'cairn_volume_full{instance="b0"}', values: '0+0x5 1 0 0 0 0'}
      - {series: 'cairn_snapshot_fallback_dropped{instance="b0"}', values: '0+0x10'}
    alert_rule_test:
      - alertname: CairnFallbackDropped
        eval_time: 8m
        exp_alerts:
          - exp_labels: {severity: warning, instance: a0}
            exp_annotations: {summary: a0 has given up its fallback snapshot for lack of space; delete data or free space}
      - alertname: CairnVolumeFull
        eval_time: 8m
        exp_alerts:
          - exp_labels: {severity: critical, instance: b0}
            exp_annotations: {summary: b0 refuses writes because its volume is full; delete data or free space}
  - name: timers waited a moment ago
    interval: 1m
    input_series:
      - {series: 'cairn_timers_waiting{instance="a0"}', values: '0+0x10'}
      - {series: 'cairn_timers_waiting{instance="b0"}', values: '0+0x5 1 0 0 0 0'}
    alert_rule_test:
      - alertname: CairnTimersWaiting
        eval_time: 8m
        exp_alerts:
          - exp_labels: {severity: critical, instance: b0}
            exp_annotations: {summary: "b0 runs timers late for lack of room; delete data, free space or raise state.memory.max"}
  - name: one volume has little headroom
    interval: 1m
    input_series:
      - {series: 'cairn_volume_headroom_bytes{instance="a0"}', values: '9+0x10'}
      - {series: 'cairn_disk_used_bytes{instance="a0"}', values: '100+0x10'}
      - {series: 'cairn_volume_headroom_bytes{instance="b0"}', values: '11+0x10'}
      - {series: 'cairn_disk_used_bytes{instance="b0"}', values: '100+0x10'}
    alert_rule_test:
      - alertname: CairnVolumeNearlyFull
        eval_time: 8m
        exp_alerts:
          - exp_labels: {severity: warning, instance: a0}
            exp_annotations: {summary: a0 is short of disk space; delete data or free space}
  - name: one member has repaired a file at its start
    interval: 1m
    input_series:
      - {series: 'cairn_snapshot_repairs_total{instance="a0"}', values: '1+0x10'}
      - {series: 'cairn_snapshot_repairs_total{instance="b0"}', values: '0+0x10'}
    alert_rule_test:
      - alertname: CairnSnapshotRepaired
        eval_time: 8m
        exp_alerts:
          - exp_labels: {severity: warning, instance: a0}
            exp_annotations: {summary: a0 has repaired a damaged snapshot file since its start; check its disk}
  - name: one node has lost pages
    interval: 1m
    input_series:
      - {series: 'cairn_pages_lost{instance="a0"}', values: '1+0x10'}
      - {series: 'cairn_pages_lost{instance="b0"}', values: '0+0x10'}
    alert_rule_test:
      - alertname: CairnPagesLost
        eval_time: 8m
        exp_alerts:
          - exp_labels: {severity: critical, instance: a0}
            exp_annotations: {summary: "a0 has lost pages and refuses writes; check its disk, and if that lasts, restore a backup or salvage its rows"}
  - name: one certificate is about to expire, one is not, and one member has none
    interval: 1m
    input_series:
      - {series: 'cairn_tls_mode{instance="a0"}', values: '2+0x10'}
      - {series: 'cairn_tls_expiry_seconds{instance="a0"}', values: '605000-60x10'}
      - {series: 'cairn_tls_mode{instance="a1"}', values: '2+0x10'}
      - {series: 'cairn_tls_expiry_seconds{instance="a1"}', values: '9000000-60x10'}
      - {series: 'cairn_tls_certificate_problem{instance="a0"}', values: '0+0x10'}
      - {series: 'cairn_tls_certificate_problem{instance="a1"}', values: '0 0 1+0x8'}
      - {series: 'cairn_tls_mode{instance="b0"}', values: '0+0x10'}
      - {series: 'cairn_tls_expiry_seconds{instance="b0"}', values: '0+0x10'}
    alert_rule_test:
      - alertname: CairnCertificateExpiring
        eval_time: 8m
        exp_alerts:
          - exp_labels: {severity: critical, instance: a0}
            exp_annotations: {summary: "the certificate of a0 or its CA expires within a week; replace the files, which needs no restart"}
      - alertname: CairnCertificateUnusable
        eval_time: 8m
        exp_alerts:
          - exp_labels: {severity: critical, instance: a1}
            exp_annotations: {summary: "the certificate files of a1 are damaged, or peers will refuse them; its log says why"}
