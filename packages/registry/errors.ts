// The errors of the registry's API. The HTTP status is the first three digits of the code.

import { HttpError } from "@odradek/http";

const CODES = {
  FORBIDDEN: 40301,
  SUBJECT_NOT_FOUND: 40401,
  VERSION_NOT_FOUND: 40402,
  SCHEMA_NOT_FOUND: 40403,
  SUBJECT_SOFT_DELETED: 40404,
  SUBJECT_NOT_SOFT_DELETED: 40405,
  VERSION_SOFT_DELETED: 40406,
  VERSION_NOT_SOFT_DELETED: 40407,
  CONFIG_NOT_FOUND: 40408,
  MODE_NOT_FOUND: 40409,
  INCOMPATIBLE: 40901,
  INVALID_SCHEMA: 42201,
  INVALID_VERSION: 42202,
  INVALID_CONFIG: 42203,
  INVALID_MODE: 42204,
  NOT_PERMITTED: 42205,
  STILL_REFERENCED: 42206,
  INVALID_SUBJECT: 42208,
  TOO_LARGE: 42209,
  CONTEXT_NOT_EMPTY: 42211,
  STORE_FAILED: 50001,
  TIMED_OUT: 50002,
  NO_LEADER: 50004,
} as const;

export type RegistryErrorName = keyof typeof CODES;

export class RegistryError extends HttpError {
  override readonly name: string = "RegistryError";
  readonly kind: RegistryErrorName;
  readonly code: number;

  constructor(error: RegistryErrorName, message: string) {
    super(Math.floor(CODES[error] / 100), message);
    this.kind = error;
    this.code = CODES[error];
  }
}

// Some clients match the texts of the next three errors.

export function subjectNotFound(subject: string): RegistryError {
  return new RegistryError("SUBJECT_NOT_FOUND", `Subject '${subject}' not found.`);
}

export function versionNotFound(version: number): RegistryError {
  return new RegistryError("VERSION_NOT_FOUND", `Version ${version} not found.`);
}

export function schemaNotFound(): RegistryError {
  return new RegistryError("SCHEMA_NOT_FOUND", "Schema not found");
}
