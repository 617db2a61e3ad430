// The node that an outgoing connection is meant for. An address can lead elsewhere: Kubernetes
// reuses the IP address of a pod while DNS caches still have it.

import { type Address, addressText, Fault } from "@odradek/base";

export interface ExpectedNode {
  readonly role: "broker" | "controller";
  readonly clusterId: string;
  /** Absent for a bootstrap address, which may lead to any node of the cluster. */
  readonly nodeId?: number | undefined;
}

/** A connection has reached another node or cluster. A new connection may reach the right one. */
export class WrongNode extends Fault {
  readonly address: Address;

  constructor(address: Address, { role, clusterId, nodeId }: ExpectedNode, evidence: string) {
    const node = nodeId === undefined ? `a ${role}` : `${role} ${nodeId}`;
    const what = `Expected ${node} of cluster ${clusterId} at ${addressText(address)}`;
    const remedy = "If this persists, check DNS, proxies and advertised.listeners";
    super("network", `${what}, but ${evidence}. ${remedy}`);
    this.address = address;
  }
}

export type ReportWrongNode = (error: WrongNode) => void;
