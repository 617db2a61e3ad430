// Validates a batch on each of the broker's decoder paths.

import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { asStored, largeAsStored } from "@odradek/broker/replica/batches/recompress";
import { refusalOfAsync } from "@odradek/broker/testing/refusals";
import { settingsOf } from "@odradek/broker/testing/world";
import { nativeDecoders } from "@odradek/native/codecs/decoders";
import type { Batch } from "@odradek/protocol/records/batch";
import { Decompressor, useDecompressor } from "@odradek/protocol/records/decoding/decompressor";
import { TIMESTAMP } from "./batches.ts";

const config = settingsOf({});
const reusing = new Decompressor(new SimulatedClock(), nativeDecoders(console.warn));

/** Whether the reusing decoders, their fallback and the path of large batches accept a batch. */
export async function acceptance(batch: Batch): Promise<boolean[]> {
  const inPieces = (): Promise<Batch> =>
    largeAsStored(batch, config, { now: TIMESTAMP, pause: () => Promise.resolve() });
  const atOnce = (decompressor?: Decompressor) => (): Batch | Promise<Batch> => {
    useDecompressor(decompressor);
    try {
      return asStored(batch, config, TIMESTAMP) ?? inPieces();
    } finally {
      useDecompressor(undefined);
    }
  };
  const errors = await Promise.all([atOnce(reusing), atOnce(), inPieces].map(refusalOfAsync));
  return errors.map((error) => error === undefined);
}
