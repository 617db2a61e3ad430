# Odradek's alerting rules. Thresholds that depend on your workload are marked "Tune:".
# The labels cluster and broker come from the scrape configuration.
groups:
  - name: odradek-partitions
    rules:
      - alert: OfflinePartitions
        expr: max by (cluster) (kafka_controller_kafkacontroller_offlinepartitionscount) > 0
        for: 10s
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} partitions of {{ $labels.cluster }} have no leader"
          description: Start the brokers that host them. `odradek topics describe --unavailable-partitions` lists the partitions.
      - alert: UnderMinIsrPartitionCount
        expr: kafka_server_replicamanager_underminisrpartitioncount > 0
        for: 10s
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} partitions led by {{ $labels.broker }} are below min.insync.replicas"
          description: They reject writes with acks=all. Restore the missing brokers; `odradek topics describe --under-min-isr-partitions` lists the partitions.
      - alert: UnderReplicatedPartitions
        expr: kafka_server_replicamanager_underreplicatedpartitions > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} partitions led by {{ $labels.broker }} are under-replicated"
          description: Check for a broker that is down, slow or out of disk space. Do not stop another broker until the ISR has recovered.
      # increase() misses what a process counts before its first scrape, so several rules check its start time.
      - alert: UncleanLeaderElection
        expr: increase(kafka_controller_controllerstats_uncleanleaderelections_total[5m]) > 0 or (kafka_controller_controllerstats_uncleanleaderelections_total > 0 and on (cluster, broker) time() - process_start_time_seconds < 900)
        labels: { severity: critical }
        annotations:
          summary: An out-of-sync replica was elected leader in {{ $labels.cluster }}
          description: Acknowledged records may be lost. Find the partition in the controller's log, and have its producers resend them.
      # The second part covers a counter that is already above zero at its first scrape.
      - alert: CommittedRecordsTruncated
        expr: increase(odradek_committed_truncations_total[15m]) > 0 or (odradek_committed_truncations_total > 0 unless odradek_committed_truncations_total offset 15m) or (odradek_committed_truncations_total > 0 and on (cluster, broker) time() - process_start_time_seconds < 900)
        labels: { severity: critical }
        annotations:
          summary: Broker {{ $labels.broker }} truncated committed records
          description: Acknowledged records are lost. The broker's log names the partition and the offsets; have its producers send them again.
      - alert: ReplicaStartedIncomplete
        expr: increase(odradek_replicas_started_incomplete_total[15m]) > 0 or (odradek_replicas_started_incomplete_total > 0 unless odradek_replicas_started_incomplete_total offset 15m) or (odradek_replicas_started_incomplete_total > 0 and on (cluster, broker) time() - process_start_time_seconds < 900)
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
          description: The broker's log has the cause. If a partition has no leader, start its other replicas and run an unclean leader election.
      # A new replica starts with a large lag, which is fine while it shrinks.
      - alert: FollowerNotCatchingUp
        expr: kafka_server_replicafetchermanager_maxlag{clientId="Replica"} > 0 and kafka_server_replicafetchermanager_maxlag >= kafka_server_replicafetchermanager_maxlag offset 5m
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: A follower on {{ $labels.broker }} is {{ $value }} records behind, and is not catching up
          description: Raise the replication throttle if a reassignment is in progress. Otherwise check this broker's disks and network.
      - alert: FollowerCannotFetch
        expr: odradek_followers_without_fetch > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} followers on {{ $labels.broker }} cannot fetch from their leader"
          description: Check this broker's log, its connection to the inter-broker listeners, and the replication throttle.
      - alert: IsrFlapping
        expr: rate(kafka_server_replicamanager_isrshrinks_total[5m]) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Followers of {{ $labels.broker }} keep dropping out of the ISR
          description: Check the followers' disks and network, then `replica.lag.time.max.ms`.

  - name: odradek-nodes
    rules:
      - alert: ScrapeProblem
        expr: up == 0
        for: 3m
        labels: { severity: critical }
        annotations:
          summary: Prometheus cannot scrape {{ $labels.instance }}
          description: Start the node if it is down. Otherwise check that Prometheus can reach `odradek.metrics.listener` and sends the bearer token, if one is required.
      # Tune: the number of brokers in the cluster.
      # This alert and the next keep firing for an hour after the last series has disappeared.
      - alert: BrokerCount
        expr: count by (cluster) (kafka_server_replicamanager_partitioncount) < 3 or max by (cluster) (kafka_controller_kafkacontroller_activebrokercount) < 3 or (0 * count by (cluster) (last_over_time(kafka_server_replicamanager_partitioncount[1h])) unless on (cluster) kafka_server_replicamanager_partitioncount)
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: Only {{ $value }} brokers of {{ $labels.cluster }} are online
          description: Start the missing broker, or check the log of a fenced one. If the cluster is meant to be smaller, change the threshold of this rule.
      - alert: AbnormalControllerState
        expr: (sum by (cluster) (kafka_controller_kafkacontroller_activecontrollercount) or 0 * count by (cluster) (last_over_time(kafka_controller_kafkacontroller_activecontrollercount[1h]))) != 1
        for: 10s
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.cluster }} has {{ $value }} active controllers instead of one"
          description: If there is none, start a majority of the controllers. If there are several, check for a network partition.
      - alert: NodeWithoutQuorum
        expr: odradek_metadata_stale == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: Node {{ $labels.broker }} has no current metadata, so the state of its partitions is unknown
          description: Start a majority of the controllers, and check this node's connection to them. Until then, its alerts on partitions and consumer lag cannot fire.
      - alert: RaftLeaderFlapping
        expr: increase(odradek_raft_elections_total[15m]) > 3
        labels: { severity: warning }
        annotations:
          summary: The KRaft quorum of {{ $labels.cluster }} has frequent leader elections
          description: Check for an overloaded controller, a slow disk, or a slow network between the controllers.
      - alert: MetadataErrors
        expr: kafka_server_brokermetadatametrics_metadata_load_error_count > 0 or odradek_metadata_unreadable_states > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: Node {{ $labels.broker }} cannot read a part of the cluster's metadata
          description: Its log has the cause. Run `odradek doctor`, and check whether the node runs an older release than the others.
      - alert: RequestsQueueing
        expr: max by (cluster, broker) (kafka_network_requestmetrics_requestqueuetimems{quantile="0.99",request=~"Produce|Fetch"}) > 100
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: The p99 request queue time of {{ $labels.broker }} is {{ $value | humanize }} ms
          description: Its reactors are saturated. Find the busiest clients with `odradek top`, or give the node more cores.
      - alert: EventLoopLag
        expr: nodejs_eventloop_lag_p99_seconds > 0.2
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: Thread {{ $labels.thread }} of {{ $labels.broker }} has an event loop lag of {{ $value | humanizeDuration }}
          description: Give the node more CPU, or move partition leadership to other brokers.
      - alert: HeapNearLimit
        expr: min_over_time(nodejs_heap_size_used_bytes[5m]) / nodejs_heap_size_limit_bytes > 0.7
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Thread {{ $labels.thread }} of {{ $labels.broker }} uses {{ $value | humanizePercentage }} of its heap limit
          description: The node exits if the heap is full. Raise odradek.thread.heap.max.bytes, or give the node more memory.
      # V8 needs one mapping per 256 KiB of heap, and logs use up to 32,768.
      - alert: MemoryMappingsNearLimit
        expr: (sum without (thread) (nodejs_heap_size_total_bytes) / 262144 + 32768) / odradek_memory_mappings_limit > 0.85
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The heaps and logs of {{ $labels.broker }} can need {{ $value | humanizePercentage }} of vm.max_map_count
          description: The node exits at this limit, even with free memory. Raise it with sysctl, to 262144 or more; that needs no restart.
      - alert: ProducerStatesNearLimit
        expr: odradek_producer_states / (odradek_producer_states_limit > 0) > 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Broker {{ $labels.broker }} has {{ $value | humanizePercentage }} of its limit of producer states
          description: At odradek.producer.states.max it rejects new producers. Find the application that keeps creating them, or raise the limit.
      - alert: ProducersRejected
        expr: increase(odradek_bounds_met_total{bound=~"odradek.producer.states.max|odradek.transactional.ids.max"}[5m]) > 0
        labels: { severity: critical }
        annotations:
          summary: Broker {{ $labels.broker }} rejects new producers at {{ $labels.bound }}
          description: Clients do not retry this error. The broker's log names those that create most ids. Fix them, or raise the limit.
      - alert: CertificateExpiration
        expr: (odradek_certificate_expiry_timestamp_seconds - time()) / 86400 < 30
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: A certificate of {{ $labels.broker }} expires in {{ $value | humanize }} days
          description: Renew it, for example with `odradek certificates renew`, and replace the file. No restart is needed.
      - alert: TlsReloadFailed
        expr: odradek_tls_reload_failed > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Listener {{ $labels.listener }} of {{ $labels.broker }} cannot load its new keystore, truststore or CRL, or has an expired CRL
          description: It keeps the old one, or rejects connections if it has none. The node's log has the cause. Fix it before a restart, or the node may not start.
      - alert: ReactorsCannotStart
        expr: increase(odradek_reactor_start_failures_total[10m]) > 0 or (odradek_reactor_start_failures_total > 0 and on (cluster, broker) time() - process_start_time_seconds < 900)
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: Broker {{ $labels.broker }} needs more reactors, but cannot start them
          description: It keeps serving on one core. Its log has the cause.
      - alert: AuditFileFailing
        expr: odradek_audit_file_failing > 0 or increase(odradek_audit_events_dropped_total[10m]) > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: The audit file of {{ $labels.broker }} cannot be written, or lacks events
          description: The node keeps serving, and drops events when its queue is full. Its log has the cause.
      - alert: AuthenticationUnavailable
        expr: odradek_authentication_unavailable > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: Listener {{ $labels.listener }} of {{ $labels.broker }} cannot authenticate clients
          description: It lacks the provider's signing keys, its keytab or a SASL config. The node's log has the cause. Do not restart other nodes.
      - alert: JwksRefreshFailing
        expr: increase(odradek_jwks_refresh_failures_total[5m]) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: Node {{ $labels.broker }} cannot fetch the signing keys of its identity provider
          description: It keeps the keys that it has, but a restart would lose them. Check the provider.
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
          summary: "{{ $value }} log directories of {{ $labels.broker }} are offline"
          description: The broker's log has the cause. Repair or replace the disk, then restart the broker.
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
          summary: "{{ $labels.dir }} of {{ $labels.broker }} has {{ $value | humanizePercentage }} free disk space"
          description: Lower the retention of large topics, reassign partitions, or expand the volume.
      - alert: VolumeFull
        expr: odradek_disk_full > 0
        for: 10s
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.dir }} of {{ $labels.broker }} is full and rejects produced records"
          description: Free space is below the reserve. Lower retention.ms, delete records or topics, or expand the volume; the broker resumes without a restart.
      - alert: UnusableReplicas
        expr: odradek_unusable_replicas > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} replicas of {{ $labels.broker }} cannot be opened or written"
          description: The broker's log names each replica and the cause. The broker retries automatically.
      - alert: DamagedSegments
        expr: odradek_scrub_unrepaired_segments > 0
        for: 15m
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} segments on {{ $labels.broker }} are damaged and could not be repaired"
          description: The broker's log names the files and the cause. Bring the other replicas back in sync, or restore the files from a backup.
      - alert: UncleanablePartitions
        expr: kafka_log_logcleanermanager_uncleanable_partitions_count > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: Broker {{ $labels.broker }} cannot compact {{ $value }} logs
          description: They keep growing. The broker's log has the cause, which is usually a full disk or a damaged segment.
      # Tune: the dirty bytes that may wait for an hour.
      - alert: CompactionBacklog
        expr: odradek_log_compaction_backlog_bytes > 1e9
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: Broker {{ $labels.broker }} has {{ $value | humanize }}B of logs waiting for compaction
          description: Raise log.cleaner.threads or log.cleaner.io.max.bytes.per.second. Neither needs a restart.
      - alert: FsyncSlow
        expr: cluster_broker_dir:odradek_fsync_duration_seconds:p99 > 0.1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The p99 fsync latency of {{ $labels.dir }} on {{ $labels.broker }} is {{ $value | humanizeDuration }}
          description: Check whether other processes use the disk, and whether it is failing.

  - name: odradek-clients
    rules:
      - alert: ProduceLatency
        expr: cluster_broker_request:odradek_request_duration_seconds:p99{request="Produce"} > 0.5
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The p99 produce latency of {{ $labels.broker }} is {{ $value | humanizeDuration }}
          description: The Latency dashboard shows where the time is spent. With acks=all, the cause is often a slow follower.
      # Tune: the acceptable share of errors. Those of a leader change end sooner than `for`.
      - alert: RequestErrors
        expr: sum by (cluster, broker, request, error) (rate(kafka_network_requestmetrics_errors_total{request=~"Produce|Fetch",error!~"NONE|CONCURRENT_TRANSACTIONS"}[2m])) / ignoring (error) group_left sum by (cluster, broker, request) (rate(kafka_network_requestmetrics_errors_total[2m])) > 0.01
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: On {{ $labels.broker }}, {{ $value | humanizePercentage }} of the {{ $labels.request }} results are {{ $labels.error }}
          description: Run `odradek doctor` for the topics that reject writes, and the clients that lack permissions. Otherwise see the clients' logs.
      # Tune: the acceptable lag per partition, in records.
      - alert: TooLargeConsumerGroupLag
        expr: kafka_consumergroup_lag{consumergroup!~"queue[.].+[.]scheduler"} > 1000
        for: 10s
        labels: { severity: warning }
        annotations:
          summary: Consumer group {{ $labels.consumergroup }} has a lag of {{ $value }} records on {{ $labels.topic }}-{{ $labels.partition }}
          description: Check that its consumers are running, and that there are enough of them.
      - alert: LagKeepsIncreasing
        expr: sum by (cluster, consumergroup, topic) (delta(kafka_consumergroup_lag{consumergroup!~"queue[.].+[.]scheduler"}[5m])) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: The lag of consumer group {{ $labels.consumergroup }} on {{ $labels.topic }} keeps growing
          description: Add consumers, up to the number of partitions, or process records faster.
      # Tune: the normal number of authentication failures per minute.
      - alert: FailedLogins
        expr: sum by (cluster, broker, listener) (rate(kafka_server_socket_server_metrics_failed_authentication_total[5m])) * 60 > 10
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Listener {{ $labels.listener }} of {{ $labels.broker }} has {{ $value | humanize }} authentication failures per minute
          description: The node's log names the client addresses. The cause is an outdated password or certificate, or a brute-force attack.
      # By topic, not by partition: records with few keys leave partitions idle.
      - alert: NoMessageForTooLong
        expr: sum by (cluster, topic) (changes(kafka_topic_partition_current_offset{topic!~"__.*|dlq[.].*|queue[.].+[.](delayed|due)"}[10m])) == 0
        for: 10s
        labels: { severity: info }
        annotations:
          summary: No records were produced to {{ $labels.topic }} for ten minutes
          description: Check that its producers are running. Silence this alert for topics that are often idle.
      # Kafka's metric also counts healthy transactions with old record timestamps, so a broker is exempt
      # if its partition series show that each last stable offset advances.
      - alert: HangingTransaction
        expr: kafka_server_replicamanager_partitionswithlatetransactionscount > 0 unless on (cluster, broker) (kafka_topic_partition_current_offset unless on (cluster, broker) (kafka_cluster_partition_laststableoffsetlag > 0 unless kafka_topic_partition_current_offset - kafka_cluster_partition_laststableoffsetlag > kafka_topic_partition_current_offset offset 15m - kafka_cluster_partition_laststableoffsetlag offset 15m))
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Hanging transactions block read_committed consumers of {{ $value }} partitions led by {{ $labels.broker }}
          description: Run `odradek transactions find-hanging --broker-id` with the node.id of this broker. Abort only the transactions that it lists, since others may still commit.
      # The second part covers the letters that precede a queue's first sample.
      - alert: QueueDeadLetters
        expr: max by (cluster, queue) (odradek_queue_dead_letter_offsets) - min by (cluster, queue) (min_over_time(odradek_queue_dead_letter_offsets[15m])) > 0 or (max by (cluster, queue) (odradek_queue_jobs{state="dead"}) > 0 unless max by (cluster, queue) (last_over_time(odradek_queue_dead_letter_offsets[15m] offset 15m)))
        for: 10s
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} jobs of queue {{ $labels.queue }} have become dead letters in 15 minutes"
          description: Run `odradek queues` for the dead-letter topic, `odradek dead-letters list` for the reasons, and `odradek dead-letters resend` after the fix.
      # Tune: the longest time for which all workers may be busy without finishing a job.
      - alert: QueueNotMoving
        expr: ((max by (cluster, queue) (odradek_queue_oldest_waiting_seconds) > 300 or (max by (cluster, queue) (odradek_queue_jobs{state="waiting"}) > 0 unless on (cluster, queue) odradek_queue_oldest_waiting_seconds)) unless max by (cluster, queue) (changes(odradek_queue_finished_offsets[5m])) > 0) or max by (cluster, queue) (odradek_queue_overdue_seconds) > 300 or min by (cluster, queue) (odradek_queue_unreadable) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Queue {{ $labels.queue }} is not moving, or its jobs cannot be counted
          description: Run `odradek queues`, which names what it cannot read. Start workers if there are none, and otherwise see their logs. Delayed jobs need a worker of @odradek/client or its scheduler.
      - alert: DeadLettersFailing
        expr: odradek_share_dead_letters_pending > 0 and increase(kafka_server_sharegroupmetrics_deadletterqueuefailedproducerequests_total[1m]) > 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: Broker {{ $labels.broker }} cannot write the dead letters of {{ $value }} records, which will stop their share groups
          description: Its log names the group, the topic and the remedy after "Cannot write dead letters". The writes are retried, so no record is lost.
      - alert: ShareStateUnavailable
        expr: increase(odradek_share_state_failures_total[2m]) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Broker {{ $labels.broker }} cannot read or store the state of share groups
          description: Run `odradek topics describe __share_group_state`, and restore partitions that have no leader or too few in-sync replicas.
      - alert: ThrottledClient
        expr: kafka_server_produce_throttle_time > 0 or kafka_server_fetch_throttle_time > 0 or kafka_server_request_throttle_time > 0 or kafka_server_controllermutation_throttle_time > 0
        for: 10m
        labels: { severity: info }
        annotations:
          summary: Client {{ $labels.client_id }} of user {{ $labels.user }} is throttled by {{ $value | humanize }} ms per request on {{ $labels.broker }}
          description: Show its quota with `odradek configs describe`, and raise it if the usage is legitimate.

  - name: odradek-backup
    rules:
      # It also fires during a first backup that takes longer than `for`.
      - alert: BackupOverdue
        expr: max by (cluster) (odradek_backup_interval_seconds) > 0 unless min by (cluster) (odradek_backup_age_seconds) <= 2 * max by (cluster) (odradek_backup_interval_seconds)
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: Cluster {{ $labels.cluster }} has no complete backup from the last two intervals of {{ $value | humanizeDuration }}
          description: Run `odradek backup list` for the cause. If backups are only slow, raise odradek.backup.max.bytes.per.second or the interval.
      - alert: BackupDamaged
        expr: max by (cluster) (odradek_backup_damaged) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The last backup of cluster {{ $labels.cluster }} may not be restorable
          description: A verification has failed, or the catalog was repaired. Run `odradek backup create`, and check what changes objects in the bucket.
      - alert: BackupIncomplete
        expr: max by (cluster) (odradek_backup_incomplete_partitions) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The last backup of cluster {{ $labels.cluster }} lacks records of {{ $value }} partitions
          description: They are offline or damaged. `odradek backup list` names them and the cause.

  - name: odradek-mirroring
    rules:
      # Tune: the data that you can afford to lose in a failover. It also fires during a first copy.
      - alert: MirrorLagging
        expr: max by (cluster, link) (odradek_mirror_lag_seconds) > 60
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Link {{ $labels.link }} of cluster {{ $labels.cluster }} lags by {{ $value | humanizeDuration }}
          description: Run `odradek mirror status`. The source may be unreachable, or the link paused or throttled.

      - alert: MirrorHalted
        expr: sum by (cluster, link) (odradek_mirror_partitions{state="halted"}) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: Link {{ $labels.link }} of cluster {{ $labels.cluster }} has halted {{ $value }} partitions
          description: Run `odradek mirror status` for the cause. The mirror may have the only copy of some records.

      - alert: MirrorIncomplete
        expr: sum by (cluster, link) (odradek_mirror_problems) > 0 or max by (cluster, link) (odradek_mirror_link_partitions) > sum by (cluster, link) (odradek_mirror_partitions)
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: Link {{ $labels.link }} of cluster {{ $labels.cluster }} does not copy some partitions, group offsets, configs or ACLs
          description: Run `odradek mirror status` for the cause, and `odradek mirror check` for missing permissions.

  - name: odradek-tiered-storage
    rules:
      # Tune: well below the time in which producers fill the free disk space.
      - alert: TieredUploadsLagging
        expr: odradek_tiered_upload_lag_seconds{topic!=""} > 900
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: Uploads of {{ $labels.topic }} on {{ $labels.broker }} are {{ $value | humanizeDuration }} behind
          description: Segments stay on disk until they are uploaded. Run `odradek tiered status`, and check the store and the copy quota.
      - alert: TieredUploadsHalted
        expr: odradek_tiered_halted_partitions > 0 or odradek_tiered_read_only > 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: Broker {{ $labels.broker }} has stopped uploads and deletions to protect the remote data
          description: They do not resume without an operator. Run `odradek tiered status` for the reason.
      - alert: ObjectStoreFailing
        expr: rate(odradek_tiered_store_errors_total[5m]) / rate(odradek_tiered_store_requests_total[5m]) > 0.1
        for: 6m
        labels: { severity: warning }
        annotations:
          summary: On {{ $labels.broker }}, {{ $value | humanizePercentage }} of the {{ $labels.operation }} requests to the object store fail
          description: Uploads, deletions or consumers of old records wait. The broker's log names the error and the setting to check.
      # A missing object is not an error of the store, so ObjectStoreFailing does not cover it.
      - alert: RemoteReadsFailing
        expr: rate(kafka_server_brokertopicmetrics_remotefetcherrors_total{topic!=""}[5m]) > 0
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: Broker {{ $labels.broker }} cannot read remote records of {{ $labels.topic }}
          description: Their consumers are blocked. Run `odradek tiered verify` to find missing objects.
      # Each restart resets the counters of the store, which can hide its errors.
      - alert: StorageThreadRestarting
        expr: increase(odradek_tiered_thread_failures_total[15m]) > 2
        labels: { severity: warning }
        annotations:
          summary: The tiered storage thread of {{ $labels.broker }} keeps restarting
          description: Uploads and remote reads start again each time. The broker's log has the cause.
      - alert: CorruptRemoteObject
        expr: increase(odradek_tiered_corrupt_objects_total[15m]) > 0 or (odradek_tiered_corrupt_objects_total > 0 and on (cluster, broker) time() - process_start_time_seconds < 900)
        labels: { severity: critical }
        annotations:
          summary: Broker {{ $labels.broker }} has read a corrupt object from the store
          description: Find it with `odradek tiered verify --records`, and restore it from a version or replica of the bucket.
