# Alerts of Odradek. Thresholds that depend on what a cluster is for are marked "Yours:".
# The labels cluster and broker come from the configuration of the scrape.
groups:
  - name: odradek-partitions
    rules:
      - alert: OfflinePartitions
        expr: max by (cluster) (kafka_controller_kafkacontroller_offlinepartitionscount) > 0
        for: 10s
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} partitions of {{ $labels.cluster }} have no leader"
          description: Start the brokers that hold them; `odradek topics --describe --unavailable-partitions` names them.
      - alert: UnderMinIsrPartitionCount
        expr: kafka_server_replicamanager_underminisrpartitioncount > 0
        for: 10s
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} partitions led by {{ $labels.broker }} refuse records of acks=all"
          description: Bring back the brokers that are missing; `odradek topics --describe --under-min-isr-partitions` says which.
      - alert: UnderReplicatedPartitions
        expr: kafka_server_replicamanager_underreplicatedpartitions > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} partitions led by {{ $labels.broker }} lack replicas"
          description: Look for a broker that is down, slow or full; no other broker should be stopped until this has ended.
      - alert: UncleanLeaderElection
        expr: increase(kafka_controller_controllerstats_uncleanleaderelections_total[5m]) > 0
        labels: { severity: critical }
        annotations:
          summary: A replica that was not in sync leads a partition of {{ $labels.cluster }}
          description: Acknowledged records may be lost. Find the partition in the controller's log and ask its producers to send again.
      # The second part covers a counter that is already above zero at its first scrape.
      - alert: CommittedRecordsTruncated
        expr: increase(odradek_committed_truncations_total[15m]) > 0 or (odradek_committed_truncations_total > 0 unless odradek_committed_truncations_total offset 15m)
        labels: { severity: critical }
        annotations:
          summary: Broker {{ $labels.broker }} truncated committed records
          description: Acknowledged records are lost. The broker's log names the partition and the offsets; have its producers send them again.
      - alert: ReplicaStartedIncomplete
        expr: increase(odradek_replicas_started_incomplete_total[15m]) > 0 or (odradek_replicas_started_incomplete_total > 0 unless odradek_replicas_started_incomplete_total offset 15m)
        labels: { severity: warning }
        annotations:
          summary: Replicas of {{ $labels.broker }} started empty or shortened
          description: The broker's log names them. A partition without another replica has lost these records.
      - alert: ReplicaWithheld
        expr: odradek_withheld_replicas > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} replicas of {{ $labels.broker }} cannot be elected"
          description: The broker's log says why. If a partition has no leader, start its other replicas and run an unclean leader election.
      - alert: IsrFlapping
        expr: rate(kafka_server_replicamanager_isrshrinks_total[5m]) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Followers of {{ $labels.broker }} keep falling out of sync
          description: Look at the disks and the network of the followers, then at `replica.lag.time.max.ms`.

  - name: odradek-nodes
    rules:
      - alert: ScrapeProblem
        expr: up == 0
        for: 3m
        labels: { severity: critical }
        annotations:
          summary: Prometheus cannot read {{ $labels.instance }}
          description: Start the node if it is down; if it runs, see whether `odradek.metrics.listener` can be reached from Prometheus.
      # Yours: how many brokers the cluster has.
      - alert: BrokerCount
        expr: count by (cluster) (kafka_server_replicamanager_leadercount) < 3
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: Only {{ $value }} brokers of {{ $labels.cluster }} are there
          description: Start the missing broker; if the cluster is meant to be smaller, change the number in this rule.
      - alert: AbnormalControllerState
        expr: sum by (cluster) (kafka_controller_kafkacontroller_activecontrollercount) != 1
        for: 10s
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.cluster }} has {{ $value }} active controllers instead of one"
          description: With none, start controllers until most of them run; with several, see whether the network is cut in parts.
      - alert: RaftLeaderFlapping
        expr: increase(odradek_raft_elections_total[15m]) > 3
        labels: { severity: warning }
        annotations:
          summary: The controllers of {{ $labels.cluster }} keep electing
          description: Look for a controller that is overloaded, or a slow disk or network between them.
      - alert: EventLoopLag
        expr: nodejs_eventloop_lag_p99_seconds > 0.2
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: Thread {{ $labels.thread }} of {{ $labels.broker }} is {{ $value | humanizeDuration }} late
          description: Give the node more processors, or move partitions that it leads to other brokers.
      - alert: CertificateExpiration
        expr: (odradek_certificate_expiry_timestamp_seconds - time()) / 86400 < 30
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: A certificate of {{ $labels.broker }} ends in {{ $value | humanize }} days
          description: Renew it, for example with `odradek certificates renew`, and put the new file in the place of the old; a restart is not needed.
      - alert: TlsReloadFailed
        expr: odradek_tls_reload_failed > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Listener {{ $labels.listener }} of {{ $labels.broker }} cannot use its new TLS material
          description: It keeps the old keystore or truststore, or rejects connections if it has none, and its log says why. Fix that before the node restarts, or it may not start.
      - alert: SaslMechanismDisabled
        expr: odradek_sasl_mechanism_disabled > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: A listener of {{ $labels.broker }} has disabled a SASL mechanism
          description: A dynamic config is unusable, so clients of that mechanism cannot authenticate. The log names the key; correct or delete it, and restart the node.

  - name: odradek-disks
    rules:
      - alert: OfflineLogDirectoryCount
        expr: kafka_log_logmanager_offlinelogdirectorycount > 0
        for: 10s
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} log directories of {{ $labels.broker }} have failed"
          description: Repair or replace the disk, then restart the broker; the broker's log says what went wrong.
      - alert: NodeStalled
        expr: odradek_stall_seconds > 10
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.broker }} has made no progress ({{ $labels.kind }}) for {{ $value | humanizeDuration }}"
          description: The node's log names the disk or thread. Check the disks, and restart the node if its liveness check fails.
      - alert: RunningOutOfSpace
        expr: odradek_disk_free_bytes / odradek_disk_size_bytes < 0.15
        for: 10s
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.dir }} of {{ $labels.broker }} has {{ $value | humanizePercentage }} left"
          description: Shorten the retention of large topics, move partitions away, or enlarge the disk.
      - alert: VolumeFull
        expr: odradek_disk_full > 0
        for: 10s
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.dir }} of {{ $labels.broker }} has reached its reserve and rejects records"
          description: Lower retention.ms, delete records or topics, or enlarge the volume; the broker resumes without a restart.
      - alert: UnusableReplicas
        expr: odradek_unusable_replicas > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} replicas of {{ $labels.broker }} cannot be opened or written"
          description: The broker's log names each replica and the cause; it retries them by itself.
      - alert: DamagedSegments
        expr: odradek_scrub_unrepaired_segments > 0
        for: 15m
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} segments on {{ $labels.broker }} are damaged and could not be repaired"
          description: The broker's log names the files and the cause. Bring the other replicas back in sync, or restore the files from a backup.
      - alert: FsyncSlow
        expr: cluster_broker_dir:odradek_fsync_duration_seconds:p99 > 0.1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Syncs of {{ $labels.dir }} on {{ $labels.broker }} take {{ $value | humanizeDuration }}
          description: See who else uses the disk, and whether it is about to fail.

  - name: odradek-clients
    rules:
      - alert: ProduceLatency
        expr: cluster_broker_request:odradek_request_duration_seconds:p99{request="Produce"} > 0.5
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Produce requests to {{ $labels.broker }} take {{ $value | humanizeDuration }}
          description: The dashboard Latency says where the time goes; for acks=all it is often a slow follower.
      # Yours: how many records a group may be behind in one partition.
      - alert: TooLargeConsumerGroupLag
        expr: kafka_consumergroup_lag > 1000
        for: 10s
        labels: { severity: warning }
        annotations:
          summary: Group {{ $labels.consumergroup }} is {{ $value }} records behind in {{ $labels.topic }}-{{ $labels.partition }}
          description: See whether its members run, and whether there are enough of them.
      - alert: LagKeepsIncreasing
        expr: sum by (cluster, consumergroup, topic) (delta(kafka_consumergroup_lag[5m])) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: Group {{ $labels.consumergroup }} falls further behind in {{ $labels.topic }}
          description: Add members, up to the number of partitions, or make what they do with a record faster.
      # Yours: how many refused logins a minute are usual.
      - alert: FailedLogins
        expr: sum by (cluster, broker, listener) (rate(kafka_server_socket_server_metrics_failed_authentication_total[5m])) * 60 > 10
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Listener {{ $labels.listener }} of {{ $labels.broker }} refuses {{ $value | humanize }} logins a minute
          description: The node's log names the addresses. It is a client with an old password or certificate, or somebody who guesses.
      # By topic, not by partition: records with few keys leave partitions idle.
      - alert: NoMessageForTooLong
        expr: sum by (cluster, topic) (changes(kafka_topic_partition_current_offset{topic!~"__.*"}[10m])) == 0
        for: 10s
        labels: { severity: info }
        annotations:
          summary: Nothing was written to {{ $labels.topic }} for ten minutes
          description: See whether its producers run; silence this alert for topics that are often idle.
      - alert: HangingTransaction
        expr: kafka_server_replicamanager_partitionswithlatetransactionscount > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Transactions hold back readers of {{ $value }} partitions led by {{ $labels.broker }}
          description: Find them with `odradek transactions find-hanging --broker-id` and the node.id of this broker, and end them with `odradek transactions abort`.
      - alert: ThrottledClient
        expr: kafka_server_produce_throttle_time > 0 or kafka_server_fetch_throttle_time > 0 or kafka_server_request_throttle_time > 0 or kafka_server_controllermutation_throttle_time > 0
        for: 10m
        labels: { severity: info }
        annotations:
          summary: A quota makes client {{ $labels.client_id }} of user {{ $labels.user }} wait {{ $value | humanize }} ms a request at {{ $labels.broker }}
          description: See what it does with `odradek configs describe`, and raise its quota if it may do so.
