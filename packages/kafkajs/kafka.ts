// The class that programs begin with.

import { createAdmin } from "./admin/admin.ts";
import { AssignerCluster } from "./assigners/assigner_cluster.ts";
import { type KafkaSession, type KafkaSessionOptions, openSession } from "./connection/session.ts";
import { GroupCommits } from "./connection/group_commits.ts";
import { consoleLogCreator } from "./logging/console.ts";
import { createLogger } from "./logging/logger.ts";
import { makers } from "./makers.ts";
import type { Admin, AdminConfig } from "./types/admin/admin.ts";
import type { Consumer, ConsumerConfig } from "./types/consumer.ts";
import { logLevel } from "./types/enums.ts";
import type { KafkaConfig } from "./types/kafka.ts";
import type { Logger } from "./types/logging.ts";
import type { Producer, ProducerConfig } from "./types/producer.ts";

/** What all clients of a `Kafka` share. */
interface KafkaParts {
  readonly config: KafkaConfig;
  readonly logger: Logger;
  readonly groupCommits: GroupCommits;
}

/**
 * Where a `Kafka` has its parts. A Proxy around it would lack a private field, and an object of the
 * same shape, as tests have for one, would be of another type.
 */
const PARTS = Symbol("parts");

/** The client. Its methods are on the prototype, so that APM agents and tests can patch them. */
export class Kafka {
  constructor(config: KafkaConfig) {
    const { logLevel: level = logLevel.INFO, logCreator = consoleLogCreator } = config;
    const logger = createLogger({ level, logCreator });
    const value = { config: { ...config }, logger, groupCommits: new GroupCommits() };
    // They have passwords: who prints the object does not see them.
    Object.defineProperty(this, PARTS, { value });
  }

  producer(config: ProducerConfig = {}): Producer {
    const session = open(this, { ...config, part: "producer" });
    return makers.producer({ session, config, cluster: new AssignerCluster(session) });
  }

  consumer(config: ConsumerConfig): Consumer {
    // kafkajs gives consumers these, whatever `Kafka` has.
    const retry = config?.retry ?? { retries: 5 };
    const session = open(this, { ...config, retry, part: "consumer" });
    const cluster = new AssignerCluster(session);
    return makers.consumer({ session, config: config ?? {}, cluster });
  }

  admin(config: AdminConfig = {}): Admin {
    const options = { ...config, part: "admin", allowAutoTopicCreation: false } as const;
    return createAdmin(open(this, options));
  }

  logger(): Logger {
    return partsOf(this).logger;
  }
}

function partsOf(kafka: Kafka): KafkaParts {
  return (kafka as unknown as { readonly [PARTS]: KafkaParts })[PARTS];
}

/** Each client has connections of its own. */
function open(
  kafka: Kafka,
  options: Omit<KafkaSessionOptions, "logger" | "groupCommits">,
): KafkaSession {
  const { config, ...shared } = partsOf(kafka);
  return openSession(config, { ...options, ...shared });
}
