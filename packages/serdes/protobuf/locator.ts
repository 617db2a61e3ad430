// Finds the message type of a Protobuf record by its message indexes.

import type { DescFile, DescMessage } from "@bufbuild/protobuf";
import { type MapEntryNumbering, messageAt } from "@odradek/schemas/protobuf/message_indexes";
import { type FoundSchemaId, readMessageIndexes } from "@odradek/schemas/wire";
import { InvalidRecord } from "../errors.ts";
import type { SerdeWarningListener } from "../warning.ts";

export interface LocatedMessage {
  readonly type: DescMessage;
  readonly payload: Uint8Array;
}

export interface MapEntryOptions {
  /**
   * Whether map fields count in the index of a nested message that follows them: always, only where
   * the registry's text declares their entries (as in Java), or never. Default: "counted".
   */
  readonly mapEntries?: MapEntryNumbering;
}

/** The first byte of a message is a field's tag, and so is at least this. */
const TAG_MIN = 8;

export class MessageLocator {
  readonly #numbering: MapEntryNumbering | undefined;
  readonly #onWarning: SerdeWarningListener;
  readonly #checked = new WeakSet<DescMessage>();

  constructor({ mapEntries }: MapEntryOptions, onWarning: SerdeWarningListener) {
    this.#numbering = mapEntries;
    this.#onWarning = onWarning;
  }

  /**
   * @kafkajs/confluent-schema-registry writes no message indexes. Its records are recognized
   * because a tag would stand for a path that is at least four levels deep. Throws InvalidRecord.
   */
  locate(file: DescFile, { rest, isInHeader }: FoundSchemaId, bytes: Uint8Array): LocatedMessage {
    const path = readMessageIndexes(rest);
    const indexed = path && this.#typeAt(file, path.indexes);
    const hasNoPath = (rest[0] ?? TAG_MIN) >= TAG_MIN;
    const type = indexed ?? (hasNoPath ? file.messages[0] : undefined);
    if (type === undefined) {
      const indexes = path?.indexes ?? "";
      throw new InvalidRecord(`Its schema has no message with the indexes [${indexes}]`);
    }
    return { type, payload: isInHeader ? bytes : indexed && path ? path.rest : rest };
  }

  /** Another numbering applies only to indexes that are invalid in the configured one. */
  #typeAt(file: DescFile, indexes: readonly number[]): DescMessage | undefined {
    const type = messageAt(file, indexes, this.#numbering);
    if (type === undefined) return messageAt(file, indexes) ?? this.#withoutEntries(file, indexes);
    if (this.#numbering !== undefined || this.#checked.has(type)) return type;
    this.#checked.add(type);
    const other = messageAt(file, indexes, "declared") ?? type;
    if (other === type) return type;
    const problem = `A record is read as ${type.typeName}, but Java reads it as ${other.typeName}`;
    this.#warn(`${problem}. Set mapEntries to "declared" if Java wrote it, or else to "counted"`);
    return type;
  }

  #withoutEntries(file: DescFile, indexes: readonly number[]): DescMessage | undefined {
    const declared = messageAt(file, indexes, "declared");
    const type = declared ?? messageAt(file, indexes, "skipped");
    if (type === undefined || this.#checked.has(type)) return type;
    this.#checked.add(type);
    const problem = `A producer of ${type.typeName} does not count map fields in message indexes`;
    const remedy = `Set mapEntries to "${declared === undefined ? "skipped" : "declared"}"`;
    this.#warn(`${problem}, so its other nested types can be misread. ${remedy}`);
    return type;
  }

  #warn(message: string): void {
    this.#onWarning({ code: "ODRADEK_MESSAGE_INDEXES", message });
  }
}
