// The flags of the tools of Apache Kafka 4.4.0 that have a command here, by tool and verb, as their
// --help lists them. Those of kafka-metadata-shell come from its source in an earlier release.
// A flag that takes a value ends in "=", and one that takes several in "...".

export const KAFKA_FLAGS: Readonly<Record<string, string>> = {
  "kafka-acls": `
    --add --allow-host= --allow-principal= --bootstrap-controller= --bootstrap-server= --cluster
    --command-config= --consumer --delegation-token= --deny-host= --deny-principal= --force
    --group= --idempotent --list --operation= --principal= --producer --remove
    --resource-pattern-type= --topic= --transactional-id= --user-principal= --version`,
  "kafka-broker-api-versions": "--bootstrap-server= --command-config= --version",
  "kafka-client-metrics": `
    --alter --bootstrap-server= --command-config= --delete --describe --generate-name --interval=
    --list --match= --metrics= --name= --version`,
  "kafka-cluster": "",
  "kafka-cluster api-versions": `
    --bootstrap-controller= --bootstrap-server= --command-config= --config= -C= -b= -c=`,
  "kafka-cluster cluster-id": `
    --bootstrap-controller= --bootstrap-server= --command-config= --config= -C= -b= -c=`,
  "kafka-cluster list-endpoints": `
    --bootstrap-controller= --bootstrap-server= --command-config= --config=
    --include-fenced-brokers -C= -b= -c=`,
  "kafka-cluster unregister": `
    --bootstrap-controller= --bootstrap-server= --command-config= --config= --id= -C= -b= -c= -i=`,
  "kafka-cluster unregister-controller": `
    --bootstrap-controller= --bootstrap-server= --command-config= --config= --id= -C= -b= -c= -i=`,
  "kafka-configs": `
    --add-config= --add-config-file= --all --alter --bootstrap-controller= --bootstrap-server=
    --broker= --broker-defaults --broker-logger= --client= --client-defaults --client-metrics=
    --command-config= --delete-config= --describe --entity-default --entity-name= --entity-type=
    --group= --ip= --ip-defaults --topic= --user= --user-defaults --version`,
  "kafka-console-consumer": `
    --bootstrap-server= --command-config= --command-property= --consumer-property=
    --consumer.config= --enable-systest-events --formatter= --formatter-config=
    --formatter-property= --from-beginning --group= --include= --isolation-level=
    --key-deserializer= --max-messages= --offset= --partition= --property= --skip-message-on-error
    --timeout-ms= --topic= --value-deserializer= --version`,
  "kafka-console-producer": `
    --batch-size= --bootstrap-server= --command-config= --command-property= --compression-codec=
    --line-reader= --max-block-ms= --max-memory-bytes= --max-partition-memory-bytes=
    --message-send-max-retries= --metadata-expiry-ms= --producer-property= --producer.config=
    --property= --reader-config= --reader-property= --request-required-acks= --request-timeout-ms=
    --retry-backoff-ms= --socket-buffer-size= --sync --timeout= --topic= --version`,
  "kafka-console-share-consumer": `
    --bootstrap-server= --command-config= --command-property= --consumer-config=
    --consumer-property= --enable-systest-events --formatter= --formatter-config=
    --formatter-property= --group= --key-deserializer= --max-messages= --property= --reject
    --reject-message-on-error --release --timeout-ms= --topic= --value-deserializer= --version`,
  "kafka-consumer-groups": `
    --all-groups --all-topics --bootstrap-server= --by-duration= --command-config= --delete
    --delete-offsets --describe --dry-run --execute --export --from-file= --group= --list
    --members --offsets --reset-offsets --shift-by= --state= --timeout= --to-current
    --to-datetime= --to-earliest --to-latest --to-offset= --topic= --type= --validate-regex=
    --verbose --version`,
  "kafka-consumer-perf-test": `
    --bootstrap-server= --command-config= --command-property= --consumer.config= --date-format=
    --fetch-size= --from-latest --group= --hide-header --include= --messages= --num-records=
    --print-metrics --reporting-interval= --show-detailed-stats --socket-buffer-size= --timeout=
    --topic= --version`,
  "kafka-delegation-tokens": `
    --bootstrap-server= --command-config= --create --describe --expire --expiry-time-period=
    --hmac= --max-life-time-period= --owner-principal= --renew --renew-time-period=
    --renewer-principal= --version`,
  "kafka-delete-records": "--bootstrap-server= --command-config= --offset-json-file= --version",
  "kafka-dump-log": `
    --cluster-metadata-decoder --deep-iteration --files= --index-sanity-check --key-decoder-class=
    --max-bytes= --max-message-size= --offsets-decoder --print-data-log
    --remote-log-metadata-decoder --share-group-state-decoder --skip-record-metadata
    --transaction-log-decoder --value-decoder-class= --verify-index-only --version`,
  "kafka-e2e-latency": `
    --bootstrap-server= --command-config= --num-headers= --num-records= --producer-acks=
    --record-header-key-size= --record-header-size= --record-key-size= --record-size= --topic=
    --version`,
  "kafka-features": "--bootstrap-controller= --bootstrap-server= --command-config=",
  "kafka-features describe": "--node-id=",
  "kafka-features disable": "--dry-run --feature= --unsafe",
  "kafka-features downgrade": "--dry-run --feature= --metadata= --release-version= --unsafe",
  "kafka-features feature-dependencies": "--feature=",
  "kafka-features upgrade": "--dry-run --feature= --metadata= --release-version=",
  "kafka-features version-mapping": "--release-version=",
  "kafka-get-offsets": `
    --bootstrap-server= --command-config= --exclude-internal-topics --partitions= --time= --topic=
    --topic-partitions= --version`,
  "kafka-leader-election": `
    --admin.config= --all-topic-partitions --bootstrap-server= --command-config= --election-type=
    --partition= --path-to-json-file= --topic= --version`,
  "kafka-log-dirs": `
    --bootstrap-server= --broker-list= --command-config= --describe --topic-list= --version`,
  "kafka-metadata-quorum": "--bootstrap-controller= --bootstrap-server= --command-config=",
  "kafka-metadata-quorum add-controller": "--dry-run",
  "kafka-metadata-quorum describe": "--human-readable --replication --status",
  "kafka-metadata-quorum remove-controller": `
    --controller-directory-id= --controller-id= --dry-run --unregister -d= -i=`,
  "kafka-metadata-shell": "--snapshot= -s=",
  "kafka-producer-perf-test": `
    --bootstrap-server= --command-config= --command-property... --key-distribution= --num-records=
    --payload-delimiter= --payload-file= --payload-monotonic --print-metrics --producer-props...
    --producer.config= --random-seed= --record-key-range= --record-size= --reporting-interval=
    --throughput= --topic= --transaction-duration-ms= --transactional-id= --warmup-records=`,
  "kafka-reassign-partitions": `
    --additional --bootstrap-controller= --bootstrap-server= --broker-list= --cancel
    --command-config= --disable-rack-aware --disallow-replication-factor-change --execute
    --generate --list --preserve-throttles --reassignment-json-file=
    --replica-alter-log-dirs-throttle= --throttle= --timeout= --topics-to-move-json-file= --verify
    --version`,
  "kafka-server-start": "--override= --version",
  "kafka-storage": "",
  "kafka-share-groups": `
    --all-groups --all-topics --bootstrap-server= --command-config= --delete --delete-offsets
    --describe --dry-run --execute --export --from-file= --group= --list --members --offsets
    --reset-offsets --state= --timeout= --to-current --to-datetime= --to-earliest --to-latest
    --to-offset= --topic= --verbose --version`,
  "kafka-storage feature-dependencies": "--feature= -f=",
  "kafka-storage format": `
    --add-scram= --cluster-id= --config= --feature= --ignore-formatted --initial-controllers=
    --no-initial-controllers --release-version= --standalone -I= -N -S= -c= -f= -g -r= -s -t=`,
  "kafka-storage info": "--config= -c=",
  "kafka-storage random-uuid": "",
  "kafka-storage version-mapping": "--release-version= -r=",
  "kafka-streams-application-reset": `
    --application-id= --bootstrap-server= --by-duration= --command-config= --config-file= --dry-run
    --force --from-file= --input-topics= --intermediate-topics= --internal-topics= --shift-by=
    --to-datetime= --to-earliest --to-latest --to-offset= --version`,
  "kafka-streams-groups": `
    --all-groups --all-input-topics --bootstrap-server= --by-duration= --command-config= --delete
    --delete-all-internal-topics --delete-internal-topic= --delete-offsets --describe --dry-run
    --execute --export --from-file= --group= --input-topic= --list --members --offsets
    --reset-offsets --shift-by= --state= --timeout= --to-current --to-datetime= --to-earliest
    --to-latest --to-offset= --topology --verbose --version`,
  "kafka-topics": `
    --alter --at-min-isr-partitions --bootstrap-server= --command-config= --config= --create
    --delete --delete-config= --describe --exclude-internal --if-exists --if-not-exists --list
    --partition-size-limit-per-response= --partitions= --replica-assignment= --replication-factor=
    --topic= --topic-id= --topics-with-overrides --unavailable-partitions
    --under-min-isr-partitions --under-replicated-partitions --version`,
  "kafka-transactions": "--bootstrap-server= --command-config= --version -v",
  "kafka-transactions abort": `
    --coordinator-epoch= --partition= --producer-epoch= --producer-id= --start-offset= --topic=`,
  "kafka-transactions describe": "--transactional-id=",
  "kafka-transactions describe-producers": "--broker-id= --partition= --topic=",
  "kafka-transactions find-hanging": `
    --broker-id= --max-transaction-timeout= --partition= --topic=`,
  "kafka-transactions forceTerminateTransaction": "--transactionalId=",
  "kafka-transactions list": "--duration-filter= --transactional-id-pattern=",
};
