# Odradek's metrics under the names of confluentinc/jmx-monitoring-stacks.
# Load only one file of this folder, because they share some names.
groups:
  - name: odradek-aliases
    rules:
      - record: kafka_server_brokertopicmetrics_messagesinpersec
        expr: kafka_server_brokertopicmetrics_messagesin_total
      - record: kafka_server_brokertopicmetrics_bytesinpersec
        expr: kafka_server_brokertopicmetrics_bytesin_total
      - record: kafka_server_brokertopicmetrics_bytesoutpersec
        expr: kafka_server_brokertopicmetrics_bytesout_total
      - record: kafka_server_brokertopicmetrics_bytesrejectedpersec
        expr: kafka_server_brokertopicmetrics_bytesrejected_total
      - record: kafka_server_brokertopicmetrics_totalproducerequestspersec
        expr: kafka_server_brokertopicmetrics_totalproducerequests_total
      - record: kafka_server_brokertopicmetrics_totalfetchrequestspersec
        expr: kafka_server_brokertopicmetrics_totalfetchrequests_total
      - record: kafka_server_brokertopicmetrics_failedproducerequestspersec
        expr: kafka_server_brokertopicmetrics_failedproducerequests_total
      - record: kafka_server_brokertopicmetrics_failedfetchrequestspersec
        expr: kafka_server_brokertopicmetrics_failedfetchrequests_total
      - record: kafka_server_brokertopicmetrics_replicationbytesinpersec
        expr: kafka_server_brokertopicmetrics_replicationbytesin_total
      - record: kafka_server_brokertopicmetrics_replicationbytesoutpersec
        expr: kafka_server_brokertopicmetrics_replicationbytesout_total
      - record: kafka_network_requestmetrics_requestspersec
        expr: kafka_network_requestmetrics_requests_total
      - record: kafka_network_requestmetrics_errorspersec
        expr: kafka_network_requestmetrics_errors_total
      - record: kafka_server_replicamanager_isrshrinkspersec
        expr: kafka_server_replicamanager_isrshrinks_total
      - record: kafka_server_replicamanager_isrexpandspersec
        expr: kafka_server_replicamanager_isrexpands_total
      - record: kafka_controller_controllerstats_uncleanleaderelectionspersec
        expr: kafka_controller_controllerstats_uncleanleaderelections_total
      - record: kafka_server_raft_metrics_current_leader
        expr: kafka_server_raftmetrics_current_leader
      - record: kafka_server_raft_metrics_current_vote
        expr: kafka_server_raftmetrics_current_vote
      - record: kafka_server_raft_metrics_current_epoch
        expr: kafka_server_raftmetrics_current_epoch
      - record: kafka_server_raft_metrics_high_watermark
        expr: kafka_server_raftmetrics_high_watermark
      - record: kafka_server_raft_metrics_log_end_offset
        expr: kafka_server_raftmetrics_log_end_offset
      - record: kafka_server_raft_metrics_append_records_rate
        expr: kafka_server_raftmetrics_append_records_rate
      - record: kafka_server_raft_metrics_fetch_records_rate
        expr: kafka_server_raftmetrics_fetch_records_rate
      - record: kafka_server_raft_metrics_commit_latency_avg
        expr: kafka_server_raftmetrics_commit_latency_avg
      - record: kafka_network_socketserver_networkprocessoravgidlepercent
        expr: kafka_network_socketserver_networkprocessoravgidle_percent
      - record: kafka_server_kafkarequesthandlerpool_requesthandleravgidlepercent_oneminuterate
        expr: kafka_server_kafkarequesthandlerpool_requesthandleravgidle_percent
      - record: kafka_server_socketservermetrics_connection_count
        expr: kafka_server_socket_server_metrics_connection_count
      - record: kafka_server_socketservermetrics_connection_creation_rate
        expr: rate(kafka_server_socket_server_metrics_connection_creation_total[2m])
      - record: kafka_server_socketservermetrics_connection_close_rate
        expr: rate(kafka_server_socket_server_metrics_connection_close_total[2m])
      - record: kafka_server_replicafetchermanager_maxlag
        expr: max without (clientId) (kafka_server_replicafetchermanager_maxlag{clientId="Replica"})
        labels: { clientid: Replica }
