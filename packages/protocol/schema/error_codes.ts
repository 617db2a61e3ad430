// Finds the error codes of a response, at any depth, for the request metrics. The schema says where
// they are, so a handler cannot forget one. A visit allocates nothing.

import type { AnySchema } from "./api.ts";
import { type ArrayType, EncodedArray } from "./array.ts";
import type { Values } from "./generated.ts";
import type { Shape, StructType } from "./struct.ts";

export interface ErrorSink {
  countError(row: number, code: number, count: number): void;
}

/** How often each code occurs. */
export class ErrorCounts extends Map<number, number> implements ErrorSink {
  countError(_row: number, code: number, count: number): void {
    this.set(code, (this.get(code) ?? 0) + count);
  }
}

/** As in Kafka, secondary codes such as `acknowledgeErrorCode` do not count. */
const CODE_FIELDS = ["errorCode", "partitionErrorCode"];

/** The error codes of one struct type in one version. */
export class ErrorCodes {
  #field: string | undefined;
  /** The arrays of structs that contain codes. */
  readonly #lists: { readonly name: string; readonly element: ErrorCodes }[] = [];

  constructor({ shape }: StructType<Shape>, version: number) {
    this.#field = CODE_FIELDS.find((name) => shape[name]?.has(version));
    for (const [name, field] of Object.entries(shape)) {
      const { kind, element: type } = field.type as unknown as ArrayType<unknown, unknown>;
      if (kind !== "array" || type.kind !== "struct" || !field.has(version)) continue;
      const element = new ErrorCodes(type as unknown as StructType<Shape>, version);
      const hasCodes = element.#field !== undefined || element.#lists.length > 0;
      if (hasCodes) this.#lists.push({ name, element });
    }
  }

  static of(response: AnySchema, version: number): ErrorCodes {
    const codes = new ErrorCodes(response.type as unknown as StructType<Shape>, version);
    // Kafka leaves out the top-level code that version 13 has added.
    if (response.name === "MetadataResponse") codes.#field = undefined;
    return codes;
  }

  /** Counts every code, including NONE. It never throws: the encoder reports an invalid draft. */
  count(draft: unknown, sink: ErrorSink, row: number): void {
    if (typeof draft !== "object" || draft === null) return;
    const values = draft as Values;
    if (this.#field !== undefined) sink.countError(row, Number(values[this.#field] ?? 0), 1);
    for (const { name, element } of this.#lists) {
      const list = values[name];
      if (Array.isArray(list)) {
        const isLeaf = element.#lists.length === 0 && element.#field === "errorCode";
        let successes = 0;
        for (let i = 0; i < list.length; i++) {
          if (isLeaf && list[i]?.errorCode === 0) successes++;
          else element.count(list[i], sink, row);
        }
        if (successes > 0) sink.countError(row, 0, successes);
      } else if (list instanceof EncodedArray) {
        for (const [code, count] of list.errors ?? []) sink.countError(row, code, count);
      }
    }
  }
}
