// The brokers that are measured: nodes of ours, started for the run, and any other that runs.

import { fileURLToPath } from "node:url";
import type { Address } from "@odradek/base";
import { parseAddresses } from "@odradek/client";
import {
  freePorts,
  removeFolder,
  startProcess,
  temporaryFolder,
} from "../../harness/processes.ts";
import type { BesideOptions, Options } from "./options.ts";
import { NODES, ThreeNodes } from "../../integration/three_nodes.ts";

/** A key and a certificate, for TLS. */
const CERTIFICATE = fileURLToPath(
  new URL("../../../packages/network/testdata/tls/server.pem", import.meta.url),
);

export interface Subject {
  readonly name: string;
  /** One a node, in the order of their ids; `pids` has their processes in the same order. */
  readonly addresses: readonly [Address, ...Address[]];
  /** Where loads go over TLS. Absent: they go to `addresses`. */
  readonly tls?: Address | undefined;
  readonly pids: readonly number[];
  /** Contains the log directories. Absent for a broker that the bench has not started. */
  readonly folder?: string;
  /** Of each node that was started for the run; undefined: it is somebody else's. */
  readonly reactors: number | undefined;
  end(): Promise<void>;
}

/**
 * The memory of a topic that is deleted is there for the next one. Where the host of a virtual
 * machine takes back what is free, fresh memory can cost more than all that a broker does.
 */
export const DELETE_MS = 100;

/** One or three nodes with so many reactors each, over folders of their own. */
export async function ownSubject(
  reactors: number,
  options: Pick<Options, "nodes" | "isTls"> & { readonly overrides?: readonly string[] },
): Promise<Subject> {
  const { nodes, isTls } = options;
  const overrides = [
    `odradek.reactors=${reactors}`,
    `log.segment.delete.delay.ms=${DELETE_MS}`,
    ...(options.overrides ?? []),
  ];
  const started = await (nodes === 1 ? startOne(overrides, isTls) : startThree(overrides));
  return { name: reactors === 1 ? "1 reactor" : `${reactors} reactors`, reactors, ...started };
}

type Started = Pick<Subject, "addresses" | "tls" | "pids" | "folder" | "end">;

async function startOne(overrides: readonly string[], isTls: boolean): Promise<Started> {
  const dataDir = await temporaryFolder("bench");
  const port = await freePorts(2);
  const tls = isTls ? { host: "127.0.0.1", port: port + 1 } : undefined;
  const secure = tls === undefined ? [] : [
    `listeners=PLAINTEXT://127.0.0.1:${port},SSL://127.0.0.1:${tls.port}`,
    "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SSL:SSL",
    `ssl.keystore.location=${CERTIFICATE}`,
  ];
  const node = await startProcess({ port, dataDir, overrides: [...overrides, ...secure] });
  return {
    addresses: addressesIn(node.address),
    tls,
    pids: [node.pid],
    folder: dataDir,
    async end() {
      await node.stop();
      await removeFolder(dataDir);
    },
  };
}

async function startThree(overrides: readonly string[]): Promise<Started> {
  const nodes = await ThreeNodes.start({ overrides });
  return {
    addresses: addressesIn(nodes.addresses),
    pids: NODES.map((id) => nodes.pidOf(id)),
    folder: nodes.folder,
    end: () => nodes[Symbol.asyncDispose](),
  };
}

/** One that runs already, whatever it is. */
export function besideSubject({ hostPorts, pids, tls: hostPort }: BesideOptions): Subject {
  const addresses = addressesIn(hostPorts);
  const tls = hostPort === undefined ? undefined : addressesIn(hostPort)[0];
  const end = () => Promise.resolve();
  return { name: "beside", addresses, tls, pids, reactors: undefined, end };
}

function addressesIn(hostPorts: string): Subject["addresses"] {
  const [first, ...others] = parseAddresses(hostPorts);
  if (first === undefined) throw new Error(`--beside needs HOST:PORT, not "${hostPorts}"`);
  return [first, ...others];
}
