// Forwards a request for many independent partitions as several smaller ones. The controller
// decides a request in one step, during which it serves no heartbeat.

/** Topics and partitions in one forwarded request. */
const SLICE_ELEMENTS = 10_000;

interface TopicEntry {
  readonly partitions: readonly unknown[];
}

export interface SliceForwarder<Topic, Response, Result> {
  readonly forward: (topics: Topic[]) => Promise<Response>;
  /** The list of a response that has one result for each topic. */
  readonly resultsOf: (response: Response) => Result[];
  readonly nameOf: (result: Result) => string;
  readonly partitionsOf: (result: Result) => unknown[];
}

/** Returns the merged responses, or the first that has a top-level error. */
export async function forwardInSlices<
  Topic extends TopicEntry,
  Response extends { readonly errorCode: number },
  Result,
>(
  topics: readonly Topic[],
  { forward, resultsOf, nameOf, partitionsOf }: SliceForwarder<Topic, Response, Result>,
): Promise<Response> {
  const slices = slicesOf(topics);
  const merged = await forward(slices.next().value ?? []);
  if (merged.errorCode !== 0) return merged;
  for (const slice of slices) {
    const response = await forward(slice);
    if (response.errorCode !== 0) return response;
    for (const [i, result] of resultsOf(response).entries()) {
      const last = resultsOf(merged).at(-1);
      const isContinued = i === 0 && last !== undefined && nameOf(last) === nameOf(result);
      if (isContinued) partitionsOf(last).push(...partitionsOf(result));
      else resultsOf(merged).push(result);
    }
  }
  return merged;
}

function* slicesOf<Topic extends TopicEntry>(
  topics: readonly Topic[],
): Generator<Topic[], undefined> {
  let slice: Topic[] = [];
  let elements = 0;
  for (const topic of topics) {
    for (let at = 0; at === 0 || at < topic.partitions.length; at += SLICE_ELEMENTS) {
      const partitions = topic.partitions.slice(at, at + SLICE_ELEMENTS);
      slice.push({ ...topic, partitions });
      elements += 1 + partitions.length;
      if (elements < SLICE_ELEMENTS) continue;
      yield slice;
      slice = [];
      elements = 0;
    }
  }
  if (slice.length > 0) yield slice;
}
