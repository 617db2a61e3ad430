// The errors of the produce API, with the codes of Confluent's REST Proxy v2. The HTTP status is
// the first three digits of the code.

import { HttpError } from "@odradek/http";

export const RESPONSE_HEADERS = {
  "content-type": "application/vnd.kafka.v2+json",
  "x-content-type-options": "nosniff",
};

const CODES = {
  FORBIDDEN: 40301,
  TOPIC_NOT_FOUND: 40401,
  PARTITION_NOT_FOUND: 40402,
  INCOMPATIBLE_SCHEMA: 40901,
  TOO_LARGE: 413,
  UNSUPPORTED_FORMAT: 415,
  INVALID_REQUEST: 422,
  KEY_SCHEMA_MISSING: 42201,
  VALUE_SCHEMA_MISSING: 42202,
  INVALID_RECORD: 42203,
  INVALID_SCHEMA: 42205,
  KAFKA_ERROR: 50002,
  UNAVAILABLE: 50301,
} as const;

export class ProduceError extends HttpError {
  override readonly name: string = "ProduceError";
  readonly code: number;

  constructor(error: keyof typeof CODES, message: string) {
    const code = CODES[error];
    const headers = error === "UNAVAILABLE" ? { "retry-after": "1" } : {};
    super(Number(String(code).slice(0, 3)), message, headers);
    this.code = code;
  }
}
