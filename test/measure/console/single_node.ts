// What the measurements share: one node with a console, and a client of it.

import { type Cluster, connect } from "@odradek/client";
import { removeFolder, temporaryFolder } from "../../harness/folders.ts";
import { freePort } from "../../harness/ports.ts";
import { type NodeProcess, startProcess } from "../../harness/processes.ts";
import { consoleUrlOf } from "../../console/secured.ts";

export interface MeasurementRun {
  /** Multiplies sizes and durations; below 1 for a quick trial. */
  readonly scale: number;
  report(line: string, isMet: boolean): void;
}

export type Measurement = (run: MeasurementRun) => Promise<void>;

export const MIB = 1 << 20;
export const CONSOLE_ON = "odradek.console.listener=127.0.0.1:0";

export interface MeasuredNode extends AsyncDisposable {
  readonly node: NodeProcess;
  readonly url: string;
  readonly cluster: Cluster;
}

export async function startMeasuredNode(overrides: readonly string[] = []): Promise<MeasuredNode> {
  const dataDir = await temporaryFolder("console-measure");
  const port = await freePort();
  const node = await startProcess({ port, dataDir, overrides: [CONSOLE_ON, ...overrides] });
  const cluster = connect(node.address, { clientId: "measure" });
  return {
    node,
    cluster,
    url: consoleUrlOf(node.output()),
    async [Symbol.asyncDispose]() {
      cluster.destroy();
      await node.kill();
      await removeFolder(dataDir);
    },
  };
}
