# Odradek's metrics under the names of Strimzi's Metrics Reporter.
# Load only one file of this folder, because they share some names.
groups:
  - name: odradek-aliases
    rules:
      - record: kafka_server_brokertopicmetrics_messagesinpersec_total
        expr: kafka_server_brokertopicmetrics_messagesin_total
      - record: kafka_server_brokertopicmetrics_bytesinpersec_total
        expr: kafka_server_brokertopicmetrics_bytesin_total
      - record: kafka_server_brokertopicmetrics_bytesoutpersec_total
        expr: kafka_server_brokertopicmetrics_bytesout_total
      - record: kafka_server_brokertopicmetrics_bytesrejectedpersec_total
        expr: kafka_server_brokertopicmetrics_bytesrejected_total
      - record: kafka_server_brokertopicmetrics_totalproducerequestspersec_total
        expr: kafka_server_brokertopicmetrics_totalproducerequests_total
      - record: kafka_server_brokertopicmetrics_totalfetchrequestspersec_total
        expr: kafka_server_brokertopicmetrics_totalfetchrequests_total
      - record: kafka_server_brokertopicmetrics_failedproducerequestspersec_total
        expr: kafka_server_brokertopicmetrics_failedproducerequests_total
      - record: kafka_server_brokertopicmetrics_failedfetchrequestspersec_total
        expr: kafka_server_brokertopicmetrics_failedfetchrequests_total
      - record: kafka_server_brokertopicmetrics_replicationbytesinpersec_total
        expr: kafka_server_brokertopicmetrics_replicationbytesin_total
      - record: kafka_server_brokertopicmetrics_replicationbytesoutpersec_total
        expr: kafka_server_brokertopicmetrics_replicationbytesout_total
      - record: kafka_network_requestmetrics_requestspersec_total
        expr: kafka_network_requestmetrics_requests_total
      - record: kafka_network_requestmetrics_errorspersec_total
        expr: kafka_network_requestmetrics_errors_total
      - record: kafka_server_replicamanager_isrshrinkspersec_total
        expr: kafka_server_replicamanager_isrshrinks_total
      - record: kafka_server_replicamanager_isrexpandspersec_total
        expr: kafka_server_replicamanager_isrexpands_total
      - record: kafka_controller_controllerstats_uncleanleaderelectionspersec_total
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
      - record: kafka_server_raft_metrics_current_state_info
        expr: kafka_server_raftmetrics_current_state
      - record: kafka_server_raft_channel_metrics_incoming_byte
        expr: kafka_server_raftchannelmetrics_incoming_byte_total
      - record: kafka_server_raft_channel_metrics_outgoing_byte
        expr: kafka_server_raftchannelmetrics_outgoing_byte_total
      - record: kafka_server_raft_channel_metrics_request
        expr: kafka_server_raftchannelmetrics_request_total
      - record: kafka_server_raft_channel_metrics_response
        expr: kafka_server_raftchannelmetrics_response_total
