// What members of a group tell each other, in the bytes of kafkajs: partition assigners make and
// read them. Kafka's consumers read them as well.

import { asBuffer } from "@odradek/protocol/records/libraries";
import { Reader } from "@odradek/protocol/wire/reader";
import { encodeText, Writer } from "@odradek/protocol/wire/writer";
import type { ISerializer, MemberAssignment, MemberMetadata } from "../types/assigners.ts";

const NOTHING = Buffer.alloc(0);

function writeText(writer: Writer, text: string): void {
  const bytes = encodeText(text);
  writer.int16(bytes.length);
  writer.copy(bytes);
}

function writeUserData(writer: Writer, userData: Uint8Array | null = NOTHING): void {
  writer.int32(userData?.length ?? -1);
  if (userData !== null) writer.copy(userData);
}

function readUserData(reader: Reader): Buffer | null {
  const length = reader.int32();
  return length < 0 ? null : asBuffer(reader.view(length));
}

function readList<T>(reader: Reader, read: () => T): T[] {
  return Array.from({ length: Math.max(0, reader.int32()) }, read);
}

/** `userData` may be left out. */
type Encoding<T extends { readonly userData: Buffer }> = ISerializer<T> & {
  encode(value: Omit<T, "userData"> & { readonly userData?: Buffer | undefined }): Buffer;
};

export const AssignerProtocol: {
  readonly MemberMetadata: Encoding<MemberMetadata>;
  readonly MemberAssignment: Encoding<MemberAssignment>;
} = {
  MemberMetadata: {
    encode({ version, topics, userData }) {
      const writer = new Writer();
      writer.int16(version);
      writer.int32(topics.length);
      for (const topic of topics) writeText(writer, topic);
      writeUserData(writer, userData);
      return asBuffer(writer.finishWhole());
    },
    decode(buffer) {
      const reader = new Reader(buffer);
      const version = reader.int16();
      const topics = readList(reader, () => reader.text(reader.int16()));
      return { version, topics, userData: readUserData(reader) as Buffer };
    },
  },
  MemberAssignment: {
    encode({ version, assignment, userData }) {
      const writer = new Writer();
      const topics = Object.entries(assignment);
      writer.int16(version);
      writer.int32(topics.length);
      for (const [topic, partitions] of topics) {
        writeText(writer, topic);
        writer.int32(partitions.length);
        for (const partition of partitions) writer.int32(partition);
      }
      writeUserData(writer, userData);
      return asBuffer(writer.finishWhole());
    },
    /** Returns null for an empty buffer, which a member without partitions has. */
    decode(buffer) {
      if (buffer.length < 2) return null;
      const reader = new Reader(buffer);
      const version = reader.int16();
      const topics = readList(reader, (): [string, number[]] => [
        reader.text(reader.int16()),
        readList(reader, () => reader.int32()),
      ]);
      const userData = readUserData(reader) as Buffer;
      return { version, assignment: Object.fromEntries(topics), userData };
    },
  },
};
