// The Avro payload of a key or value. Confluent's serializers make one exception to the binary
// encoding: if the whole schema is "bytes", the payload is those bytes, without their length.

import type { AvroType } from "@odradek/schemas/avro/types";
import { avroDecoder } from "./decoder.ts";
import { avroEncoder } from "./encoder.ts";
import { AvroInput } from "./input.ts";
import { type AvroOutput, writeValue } from "./output.ts";
import type { ValueForm } from "./values.ts";

export function avroPayloadEncoder(
  type: AvroType,
  form: ValueForm,
): (value: unknown) => Uint8Array {
  const encode = avroEncoder(type, form);
  return type.kind === "bytes" ? (value) => new AvroInput(encode(value)).bytes() : encode;
}

export function avroPayloadDecoder(
  reader: AvroType,
  writer: AvroType,
  form: ValueForm,
): (payload: Uint8Array) => unknown {
  const decode = avroDecoder(reader, writer, form);
  if (writer.kind !== "bytes") return decode;
  return (payload) => decode(writeValue(writeWithLength, payload));
}

function writeWithLength(output: AvroOutput, payload: Uint8Array): void {
  output.int(payload.length);
  output.raw(payload);
}
