// Collects the sections of a report at the same time. Each step has a limit of its own and may fail
// alone; the manifest says what came of it.

import { type Clock, reason } from "@odradek/base";
import { atMost } from "@odradek/base/async/at_most";
import type {
  FileContent,
  Miss,
  ReportStep,
  Save,
} from "@odradek/operations/diagnosis/collect/step";
import type { ReportArchive } from "./archive.ts";
import type { ManifestFile } from "@odradek/operations/diagnosis/facts/manifest";
import type { SectionLines } from "./section_lines.ts";

/** Thrown, or noted, where having nothing to report is normal. */
export class NothingToTell extends Error {}

export interface CollectionOptions {
  readonly archive: Pick<ReportArchive, "add">;
  readonly lines: SectionLines;
  readonly clock: Clock;
  /** Redacts a file before it enters the archive. */
  readonly clean: (content: FileContent, file: string) => FileContent;
  /** Ends all steps: what has come by then is the report. */
  readonly signal: AbortSignal;
}

/** Steps at a time: the nodes of a large cluster are asked one after another. */
const PARALLEL = 24;

export class Collection {
  readonly manifest: ManifestFile[] = [];
  readonly #options: CollectionOptions;
  readonly #gate = atMost(PARALLEL);

  constructor(options: CollectionOptions) {
    this.#options = options;
  }

  /** Never throws but for an archive that cannot be written. */
  async run(steps: readonly ReportStep[]): Promise<void> {
    const { lines } = this.#options;
    const sections = Map.groupBy(steps, ({ section }) => section);
    for (const name of sections.keys()) lines.begin(name);
    await Promise.all(
      [...sections].map(async ([name, some]) => {
        await Promise.all(some.map((step) => this.#gate(() => this.#carryOut(step))));
        lines.end(name);
      }),
    );
  }

  async #carryOut(step: ReportStep): Promise<void> {
    const { clock, lines, signal } = this.#options;
    const { folder, source, limitMs } = step;
    const beganMs = clock.monotonic();
    const tookMs = (): number => Math.round(clock.monotonic() - beganMs);
    const late = new AbortController();
    const timer = clock.schedule(limitMs, () => late.abort(new Error(lateText(limitMs))));
    const ended = AbortSignal.any([signal, late.signal]);
    const files: ManifestFile[] = [];
    const saving: Promise<void>[] = [];
    const write: Save = async (file, content, teller = source) => {
      const { archive, clean } = this.#options;
      const written = await archive.add(file, clean(untilAborted(content, ended), file));
      files.push({ file, source: teller, ...written, tookMs: tookMs() });
    };
    const save: Save = (...saved) => {
      ended.throwIfAborted();
      const written = write(...saved);
      saving.push(written);
      return written;
    };
    const miss: Miss = (file, thrown) => {
      const why = reason(thrown);
      if (files.some(({ error, note }) => error === why || note === why)) return;
      const told = thrown instanceof NothingToTell ? { error: null, note: why } : { error: why };
      files.push({ file, source, bytes: 0, tookMs: tookMs(), ...told });
    };
    try {
      await unlessAborted(step.collect(save, ended, miss), ended);
      await Promise.all(saving);
    } catch (thrown) {
      // A file that was broken off keeps what had come, and says why.
      await Promise.allSettled(saving);
      miss(folder, thrown);
    } finally {
      timer.cancel();
    }
    const subjects = step.state?.subjects;
    this.manifest.push(...files.map((one) => (one.error && subjects ? { ...one, subjects } : one)));
    const problem = files.findLast((one) => one.error !== null)?.error;
    const why = problem ?? files.findLast((one) => one.note !== undefined)?.note;
    lines.tell(step.section, why === undefined ? step.name : `${step.name}: ${why}`);
  }
}

function lateText(limitMs: number): string {
  return `no response within ${limitMs / 1000} s`;
}

/** FileContent that comes too slowly ends with what there is. */
function untilAborted(content: FileContent, signal: AbortSignal): FileContent {
  if (typeof content === "string" || content instanceof Uint8Array) return content;
  return (async function* (): AsyncGenerator<Uint8Array> {
    const pieces = content[Symbol.asyncIterator]();
    for (;;) {
      const next = await unlessAborted(pieces.next(), signal);
      if (next.done === true) return;
      yield next.value;
    }
  })();
}

/** The promise, or the signal's reason as soon as it aborts. */
export function unlessAborted<T>(promise: Promise<T>, signal: AbortSignal): Promise<T> {
  return new Promise((resolve, reject) => {
    const stop = (): void => reject(signal.reason);
    if (signal.aborted) stop();
    signal.addEventListener("abort", stop, { once: true });
    promise.then(resolve, reject).finally(() => signal.removeEventListener("abort", stop));
  });
}
