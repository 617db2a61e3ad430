// Applies the records of `_schemas` to the state, whichever registry wrote them. Nothing is judged
// here: after compaction, a reference may follow its user and a deletion may stand alone.

import { isId, type JsonFields, parseObject } from "../model/json.ts";
import { contextOf } from "../model/subject.ts";
import {
  decodeKey,
  decodeValue,
  decodeVersion,
  encodeKey,
  type RecordKey,
  type RecordOrigin,
} from "./records.ts";
import { WriteSequence } from "./sequence.ts";
import { RegistryState } from "./state.ts";

export interface ReplayedRecord extends RecordOrigin {
  readonly offset: number;
  readonly key: string;
  readonly value: string | null;
}

export class Replay {
  readonly state = new RegistryState();
  readonly sequence = new WriteSequence();

  /** Returns false for a malformed record, which is skipped. */
  apply(record: ReplayedRecord): boolean {
    const isApplied = this.#apply(record);
    if (!isApplied) this.state.malformedRecords++;
    return isApplied;
  }

  #apply({ offset, key: spelling, value: text, ...origin }: ReplayedRecord): boolean {
    const { state, sequence } = this;
    const json = parseObject(spelling) ?? {};
    const key = decodeKey(json);
    // A tombstone repeats the key, and so the `seq`, of the record that it deletes.
    const seq = text !== null && typeof json["seq"] === "number" ? json["seq"] : undefined;
    const isValid = sequence.isValid(seq, offset);
    if (key === undefined || key === "ignored") return key === "ignored";
    const canonical = encodeKey(key);
    if (key.type === "CONFIG") state.removals++;
    if (text === null) {
      state.spellings.delete(canonical, spelling);
      applyTombstone(state, key);
      return true;
    }
    const value = decodeValue(text);
    if (value === undefined) return false;
    reserveId(state, key, value);
    if (!isValid) {
      if (state.spellings.has(canonical, spelling)) sequence.restart();
      return true;
    }
    if (!applyValue(state, key, { value, origin })) return false;
    state.spellings.add(canonical, spelling);
    return true;
  }
}

/** Even a record that is skipped may have an id that producers have used. */
function reserveId(state: RegistryState, key: RecordKey, { id }: JsonFields): void {
  if (key.type !== "SCHEMA" || !isId(id)) return;
  const context = state.context(contextOf(key.subject));
  context.highestId = Math.max(context.highestId, id);
}

function applyValue(
  state: RegistryState,
  key: RecordKey,
  { value, origin }: { readonly value: JsonFields; readonly origin: RecordOrigin },
): boolean {
  const { id, mode, version } = value;
  switch (key.type) {
    case "SCHEMA": {
      const entry = decodeVersion(key, value, origin);
      if (entry !== undefined) state.put(entry);
      if (entry?.isForeign) state.foreign.push(entry);
      return entry !== undefined;
    }
    case "CONFIG":
      state.configs.set(key.subject, value);
      return true;
    case "MODE":
      if (typeof mode === "string") state.modes.set(key.subject, mode);
      return typeof mode === "string";
    case "DELETE_SUBJECT":
      if (!isId(version)) return false;
      for (const entry of state.versions(key.subject, { deleted: false })) {
        if (entry.version <= version) state.put({ ...entry, isDeleted: true });
      }
      return true;
    case "CLEAR_SUBJECT":
      clearDeleted(state, key.subject);
      return true;
    case "CONTEXT":
      state.context(key.context).isDeclared = true;
      return true;
    case "HIGHEST_ID": {
      if (!isId(id)) return false;
      const context = state.context(key.context);
      context.recordedId = id;
      context.highestId = Math.max(context.highestId, id);
      return true;
    }
  }
}

/** `scope` is a subject, or a context and then stands for all its subjects. */
function clearDeleted(state: RegistryState, scope: string): void {
  for (const subject of state.subjectsIn(scope)) {
    for (const entry of [...state.versions(subject, { deleted: true })]) {
      if (!entry.isDeleted) continue;
      state.remove(entry);
      state.spellings.delete(encodeKey({ type: "SCHEMA", subject, version: entry.version }));
    }
  }
}

function applyTombstone(state: RegistryState, key: RecordKey): void {
  if (key.type === "SCHEMA") {
    const entry = state.version(key.subject, key.version);
    if (entry !== undefined) state.remove(entry);
  }
  if (key.type === "CONFIG") state.configs.delete(key.subject);
  if (key.type === "MODE") state.modes.delete(key.subject);
  if (key.type === "CONTEXT") state.context(key.context).isDeclared = false;
  // The highest id stays in memory, so the record is written again.
  if (key.type === "HIGHEST_ID") state.context(key.context).recordedId = 0;
}
