// What programs load from files inside kafkajs, by the path in its `src`. The build writes a file
// for each (scripts/packaging/kafkajs_entry.ts).

import { murmur2 } from "@odradek/client/internal";
import { AssignerProtocol } from "../assigners/assigner_protocol.ts";
import { CompressionCodecs } from "../compression/codecs.ts";
import { plainOrTlsSockets } from "../connection/transport.ts";
import * as adminErrors from "../errors/admin_errors.ts";
import * as errors from "../errors/errors.ts";
import { protocolError } from "../errors/protocol_errors.ts";
import { consoleLogCreator } from "../logging/console.ts";
import { createLogger } from "../logging/logger.ts";
import { keyBytes } from "../partitioners/partitioners.ts";
import { CompressionTypes, logLevel } from "../types/enums.ts";
import { RequestQueue } from "./request_queue.ts";
import { waitFor } from "./wait_for.ts";

const REBALANCING = ["REBALANCE_IN_PROGRESS", "NOT_COORDINATOR_FOR_GROUP", "ILLEGAL_GENERATION"];

export const INNER_FILES: Readonly<Record<string, object>> = {
  "consumer/assignerProtocol": AssignerProtocol,
  errors: {
    ...errors,
    ...adminErrors,
    isKafkaJSError: (error: unknown) => error instanceof errors.KafkaJSError,
    isRebalancing: ({ type }: { readonly type: string }) => REBALANCING.includes(type),
  },
  "loggers/console": consoleLogCreator,
  "loggers/index": { LEVELS: logLevel, createLogger },
  "network/requestQueue/index": RequestQueue,
  "network/socketFactory": () => plainOrTlsSockets,
  "producer/partitioners/default/murmur2": (key: unknown) => murmur2(keyBytes(key)),
  "protocol/error": {
    createErrorFromCode: (code: number) => protocolError(code),
    failure: (code: number) => code !== 0,
  },
  "protocol/message/compression/index": { Codecs: CompressionCodecs, Types: CompressionTypes },
  "utils/waitFor": waitFor,
};
