// Assembles a WebAssembly module of one function and its memory, without a build step. JavaScript
// has no SIMD of its own, and checks the bounds of each memory access.

import { reason } from "@odradek/base";

/** Instructions in the binary format. An expression leaves a signed 32-bit integer or a vector. */
export type Code = readonly number[];

/** A parameter or local variable of type i32. As an operand, it is its value. */
export interface Variable {
  readonly index: number;
}

export type Operand = Code | Variable | number;

export interface KernelSource {
  /** In pages of 64 KiB. The memory never grows. */
  readonly pages: number;
  /** How many of the variables are parameters. They come first. */
  readonly parameters: number;
  readonly variables: number;
  /** Returns 0 if it reaches its end. */
  readonly body: readonly Code[];
}

export interface Instance {
  readonly memory: { readonly buffer: ArrayBuffer };
  readonly run: (...parameters: number[]) => number;
}

const HEADER = [0x00, 0x61, 0x73, 0x6d, 1, 0, 0, 0];
const SECTION = { types: 1, functions: 3, memories: 5, exports: 7, code: 10 };
const EXPORT = { function: 0, memory: 2 };
const [I32, FUNCTION, VOID, SIMD] = [0x7f, 0x60, 0x40, 0xfd];
const [LOOP, IF, ELSE, END, BRANCH_IF, RETURN] = [0x03, 0x04, 0x05, 0x0b, 0x0d, 0x0f];
const [SELECT, GET, SET, CONSTANT] = [0x1b, 0x20, 0x21, 0x41];

let warn: ((message: string) => void) | undefined;

/** Sets where this thread reports a kernel that cannot run. */
export function useKernelWarnings(listener: typeof warn): void {
  warn = listener;
}

/** Undefined if the runtime has no WebAssembly with SIMD, or cannot reserve the memory. */
export function instantiate(purpose: string, source: KernelSource): Instance | undefined {
  try {
    const { exports } = new WebAssembly.Instance(new WebAssembly.Module(assemble(source)));
    return exports as unknown as Instance;
  } catch (error) {
    warn?.(
      `${purpose} takes more CPU time, because WebAssembly is unavailable: ${reason(error)}. ` +
        "Check that the address space is unlimited (ulimit -v) and that --jitless is not set.",
    );
    return undefined;
  }
}

function assemble({ pages, parameters, variables, body }: KernelSource): Uint8Array<ArrayBuffer> {
  const type = [FUNCTION, ...sized(new Array<number>(parameters).fill(I32)), 1, I32];
  const exports = [...name("memory"), EXPORT.memory, 0, ...name("run"), EXPORT.function, 0];
  const code = [1, variables - parameters, I32, ...body.flat(), ...codeOf(0), END];
  return Uint8Array.from([
    ...HEADER,
    ...[SECTION.types, ...sized([1, ...type])],
    ...[SECTION.functions, ...sized([1, 0])],
    ...[SECTION.memories, ...sized([1, 1, ...leb128(pages), ...leb128(pages)])],
    ...[SECTION.exports, ...sized([2, ...exports])],
    ...[SECTION.code, ...sized([1, ...sized(code)])],
  ]);
}

/** Signed LEB128, which is also valid as unsigned if the value is not negative. */
function leb128(value: number): number[] {
  const isLast = value >= -64 && value < 64;
  return isLast ? [value & 127] : [(value & 127) | 128, ...leb128(value >> 7)];
}

function sized(bytes: readonly number[]): number[] {
  return [...leb128(bytes.length), ...bytes];
}

function name(word: string): number[] {
  return sized([...new TextEncoder().encode(word)]);
}

function codeOf(operand: Operand): Code {
  if (typeof operand === "number") return [CONSTANT, ...leb128(operand)];
  return "index" in operand ? [GET, operand.index] : operand;
}

function binary(...opcode: number[]): (a: Operand, b: Operand) => Code {
  return (a, b) => [...codeOf(a), ...codeOf(b), ...opcode];
}

function load(...opcode: number[]): (address: Operand, offset?: number) => Code {
  return (address, offset = 0) => [...codeOf(address), ...opcode, 0, ...leb128(offset)];
}

export const equal = binary(0x46);
export const less = binary(0x48);
export const lessUnsigned = binary(0x49);
export const greater = binary(0x4a);
export const add = binary(0x6a);
export const subtract = binary(0x6b);
export const remainder = binary(0x6f);
export const and = binary(0x71);
export const or = binary(0x72);
export const shiftLeft = binary(0x74);
export const shiftRight = binary(0x76);
export const xorVectors = binary(SIMD, 0x51);
export const loadUint8 = load(0x2d);
/** Little-endian. */
export const loadUint16 = load(0x2f);
export const loadInt32 = load(0x28);
/** Loads 16 bytes. */
export const loadVector = load(SIMD, 0x00);
/** Takes the address and the value, as does `storeVector`. */
export const storeUint8 = binary(0x3a, 0, 0);
export const storeVector = binary(SIMD, 0x0b, 0, 0);

export function set(variable: Variable, value: Operand): Code {
  return [...codeOf(value), SET, variable.index];
}

export function increase(variable: Variable, by: Operand): Code {
  return set(variable, add(variable, by));
}

/** Evaluates both values, and needs no branch. */
export function select(condition: Operand, ifTrue: Operand, ifFalse: Operand): Code {
  return [...codeOf(ifTrue), ...codeOf(ifFalse), ...codeOf(condition), SELECT];
}

export function when(condition: Operand, body: readonly Code[], other: readonly Code[] = []): Code {
  return [...codeOf(condition), IF, VOID, ...body.flat(), ELSE, ...other.flat(), END];
}

export function doWhile(body: readonly Code[], condition: Operand): Code {
  return [LOOP, VOID, ...body.flat(), ...codeOf(condition), BRANCH_IF, 0, END];
}

export function returnIf(condition: Operand, result: Operand): Code {
  return when(condition, [codeOf(result), [RETURN]]);
}
