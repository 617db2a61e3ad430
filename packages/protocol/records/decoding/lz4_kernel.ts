// Decodes LZ4 payloads of common sizes in WebAssembly, about twice as fast as `plain/lz4.ts`.
// Both accept the same blocks.

import { LAST_LITERALS } from "../../plain/copies.ts";
import { NOT_DECODED } from "../../plain/workspace.ts";
import * as wasm from "../../wire/wasm.ts";
import { type DecodeLz4Block, decodeLz4Frame } from "./frames.ts";
import { type DecodePayload, kernelOver, PAGES } from "./kernel.ts";

const LENGTH_MAX = 15;
const COPY_MIN = 4;
const VECTOR_BYTES = 16;

/** Undefined if the runtime cannot run it. */
export function createLz4Kernel(): DecodePayload | undefined {
  const source = { pages: PAGES, parameters: 5, variables: 13, body: block() };
  const kernel = wasm.instantiate("Validating lz4 batches", source);
  if (kernel === undefined) return undefined;
  const { memory, run } = kernel;
  const decodeBlock: DecodeLz4Block = (_, range, startMax) =>
    run(range.inputStart, range.inputEnd, range.outputStart, range.outputLimit, startMax);
  return kernelOver(memory.buffer, (space) => decodeLz4Frame(space, decodeBlock));
}

const { add, and, doWhile, equal, greater, increase, less, or, returnIf, set, subtract, when } =
  wasm;

// The parameters, which are positions in the workspace.
const at = { index: 0 };
const inputEnd = { index: 1 };
const end = { index: 2 };
const outputLimit = { index: 3 };
const matchStartMax = { index: 4 };
// The local variables.
const historyStart = { index: 5 };
const token = { index: 6 };
const length = { index: 7 };
const more = { index: 8 };
const distance = { index: 9 };
const from = { index: 10 };
const copied = { index: 11 };
/** 0 until the first match, which needs output before it. */
const matchStart = { index: 12 };

/** Decodes an independent block. Returns the end of the output, or NOT_DECODED. */
function block(): wasm.Code[] {
  const sequence = [
    // A block must end with literals.
    returnIf(equal(at, inputEnd), NOT_DECODED),
    set(token, wasm.loadUint8(at)),
    increase(at, 1),
    ...literals(),
    when(greater(add(at, 2), inputEnd), [
      returnIf(greater(end, outputLimit), NOT_DECODED),
      returnIf(greater(matchStart, matchStartMax), NOT_DECODED),
      returnIf(and(greater(matchStart, 0), less(length, LAST_LITERALS)), NOT_DECODED),
      returnIf(equal(at, inputEnd), end),
      returnIf(1, NOT_DECODED),
    ]),
    ...match(),
  ];
  return [set(historyStart, end), doWhile(sequence, 1)];
}

/** Short literals may run into the padding. The next check of the positions rejects that. */
function literals(): wasm.Code[] {
  const isTooLong = or(greater(length, subtract(inputEnd, at)), exceedsOutput());
  return [
    set(length, wasm.shiftRight(token, 4)),
    copyVector(at, 0),
    when(equal(length, LENGTH_MAX), [
      extendLength(),
      returnIf(isTooLong, NOT_DECODED),
      set(copied, 0),
      copyRest(at),
    ]),
    increase(at, length),
    increase(end, length),
  ];
}

function match(): wasm.Code[] {
  return [
    set(matchStart, end),
    set(distance, wasm.loadUint16(at)),
    increase(at, 2),
    set(from, subtract(end, distance)),
    set(length, add(and(token, LENGTH_MAX), COPY_MIN)),
    when(equal(length, COPY_MIN + LENGTH_MAX), [extendLength()]),
    returnIf(less(from, historyStart), NOT_DECODED),
    returnIf(exceedsOutput(), NOT_DECODED),
    when(less(distance, VECTOR_BYTES), repeatShortPattern(), [
      copyVector(from, 0),
      copyVector(from, VECTOR_BYTES),
      set(copied, 2 * VECTOR_BYTES),
    ]),
    when(less(copied, length), [copyRest(from)]),
    increase(end, length),
  ];
}

/** Copies single bytes until the pattern's repetitions fill a vector, and points `from` at them. */
function repeatShortPattern(): wasm.Code[] {
  const roundedUp = add(distance, VECTOR_BYTES - 1);
  const copyByte = wasm.storeUint8(add(end, copied), wasm.loadUint8(add(from, copied)));
  return [
    returnIf(equal(distance, 0), NOT_DECODED),
    set(distance, subtract(roundedUp, wasm.remainder(roundedUp, distance))),
    set(copied, 0),
    doWhile([copyByte, increase(copied, 1)], and(less(copied, distance), less(copied, length))),
    set(from, subtract(end, distance)),
  ];
}

function exceedsOutput(): wasm.Code {
  return greater(length, subtract(outputLimit, end));
}

/** Adds input bytes to `length`, up to the first that is not 255. */
function extendLength(): wasm.Code {
  const addByte = [
    returnIf(equal(at, inputEnd), NOT_DECODED),
    set(more, wasm.loadUint8(at)),
    increase(at, 1),
    increase(length, more),
  ];
  return doWhile(addByte, equal(more, 255));
}

/** Copies from `copied` to `length`, and up to 15 bytes more. */
function copyRest(source: wasm.Variable): wasm.Code {
  const step = [copyVector(source, copied), increase(copied, VECTOR_BYTES)];
  return doWhile(step, less(copied, length));
}

function copyVector(source: wasm.Variable, offset: wasm.Operand): wasm.Code {
  return wasm.storeVector(add(end, offset), wasm.loadVector(add(source, offset)));
}
