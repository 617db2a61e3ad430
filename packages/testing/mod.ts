// The public interface of the package: a broker in the process of a test.

export type { ApiName } from "@odradek/protocol/apis";
export type { ErrorName } from "@odradek/protocol/errors";
export { BrokerFailed } from "./broker_failed.ts";
export type { BrokerConfig, TestBrokerOptions, TestTls, TestTopic } from "./broker_options.ts";
export { startBroker } from "./start_broker.ts";
export type { TestBroker } from "./test_broker.ts";
export { TestClock } from "./time/test_clock.ts";
export type { RecordsOptions, TestRecord } from "./topic_records.ts";
