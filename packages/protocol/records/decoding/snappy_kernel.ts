// Decodes snappy payloads of common sizes in WebAssembly. It accepts the same blocks as
// `plain/snappy.ts`.

import { type DecodeElements, FAR_COPY, FORMS, SHORT_LITERAL } from "../../plain/snappy.ts";
import { NOT_DECODED } from "../../plain/workspace.ts";
import * as wasm from "../../wire/wasm.ts";
import { decodeSnappy } from "./frames.ts";
import { type DecodePayload, kernelOver, PAGES, TABLE_ADDRESS } from "./kernel.ts";

const VECTOR_BYTES = 16;

/** Undefined if the runtime cannot run it. */
export function createSnappyKernel(): DecodePayload | undefined {
  const source = { pages: PAGES, parameters: 5, variables: 12, body: elements() };
  const kernel = wasm.instantiate("Validating snappy batches", source);
  if (kernel === undefined) return undefined;
  const { memory, run } = kernel;
  const table = new DataView(memory.buffer, TABLE_ADDRESS);
  for (const [i, entry] of FORMS.entries()) table.setInt32(4 * i, entry, true);
  const decode: DecodeElements = (_, range) =>
    run(range.inputStart, range.inputEnd, range.outputStart, range.outputLimit, range.historyStart);
  return kernelOver(memory.buffer, (space) => decodeSnappy(space, decode));
}

const { add, and, doWhile, equal, greater, increase, less, or, returnIf, select, set } = wasm;
const { shiftLeft, shiftRight, subtract, when } = wasm;

// The parameters, which are positions in the workspace.
const at = { index: 0 };
const inputEnd = { index: 1 };
const end = { index: 2 };
const outputEnd = { index: 3 };
const historyStart = { index: 4 };
// The local variables.
const tag = { index: 5 };
/** 0 for a literal. For a copy other than FAR_COPY, it is also the width of the distance. */
const kind = { index: 6 };
const form = { index: 7 };
const length = { index: 8 };
/** The input bytes after the tag. */
const size = { index: 9 };
const from = { index: 10 };
const copied = { index: 11 };

/** An element may read into the padding. The final check of the positions rejects that. */
function elements(): wasm.Code[] {
  const lowBits = and(wasm.loadUint16(at), select(and(tag, 1), 0xff, 0xffff));
  const element = [
    set(tag, wasm.loadUint8(at)),
    increase(at, 1),
    set(kind, and(tag, 3)),
    set(form, wasm.loadInt32(shiftLeft(tag, 2), TABLE_ADDRESS)),
    set(length, and(form, 0xff)),
    // Literals and copies alternate unpredictably, so no branch depends on the kind.
    set(size, select(kind, kind, lengthInTag())),
    set(from, select(kind, subtract(end, or(lowBits, shiftRight(form, 16))), at)),
    when(or(greater(length, 2 * VECTOR_BYTES), overlaps()), unusualElement(), [
      ...checkRanges(),
      copyVector(0),
      copyVector(VECTOR_BYTES),
    ]),
    increase(at, size),
    increase(end, length),
  ];
  return [
    when(less(at, inputEnd), [doWhile(element, less(at, inputEnd))]),
    returnIf(and(equal(at, inputEnd), equal(end, outputEnd)), end),
    returnIf(1, NOT_DECODED),
  ];
}

function unusualElement(): wasm.Code[] {
  const copyByte = wasm.storeUint8(add(end, copied), wasm.loadUint8(add(from, copied)));
  const hasMore = less(copied, length);
  const farCopy = [
    set(length, lengthInTag()),
    set(size, 4),
    set(from, subtract(end, wasm.loadInt32(at))),
  ];
  return [
    when(equal(kind, FAR_COPY), farCopy),
    when(equal(kind, 0), longLiteral(), [returnIf(greater(from, subtract(end, 1)), NOT_DECODED)]),
    ...checkRanges(),
    set(copied, 0),
    when(
      wasm.lessUnsigned(subtract(end, from), VECTOR_BYTES),
      [doWhile([copyByte, increase(copied, 1)], hasMore)],
      [doWhile([copyVector(copied), increase(copied, VECTOR_BYTES)], hasMore)],
    ),
  ];
}

function longLiteral(): wasm.Code[] {
  const mask = shiftRight(-1, subtract(32, shiftLeft(size, 3)));
  return [
    when(greater(length, SHORT_LITERAL), [
      set(size, subtract(length, SHORT_LITERAL)),
      set(length, add(and(wasm.loadInt32(at), mask), 1)),
      increase(from, size),
      increase(size, length),
    ]),
    returnIf(or(less(length, 1), greater(length, subtract(inputEnd, from))), NOT_DECODED),
  ];
}

function checkRanges(): wasm.Code[] {
  return [
    returnIf(less(from, historyStart), NOT_DECODED),
    returnIf(greater(length, subtract(outputEnd, end)), NOT_DECODED),
  ];
}

/** Never true for a literal, because the input lies above the output. */
function overlaps(): wasm.Code {
  return wasm.lessUnsigned(subtract(end, from), length);
}

function lengthInTag(): wasm.Code {
  return add(shiftRight(tag, 2), 1);
}

function copyVector(offset: wasm.Operand): wasm.Code {
  return wasm.storeVector(add(end, offset), wasm.loadVector(add(from, offset)));
}
