// Observes the share requests and responses at the brokers' sockets. The history is recorded here,
// so it is the same for every client and includes responses that the network loses.

import { FrameCutter } from "@odradek/network/frames";
import type { SocketObserver } from "@odradek/network/testing/memory_sockets";
import { RequestHeader, ResponseHeader } from "@odradek/protocol/header";
import { InitializeShareGroupState } from "@odradek/protocol/messages/initialize_share_group_state";
import { ReadShareGroupState } from "@odradek/protocol/messages/read_share_group_state";
import { ShareAcknowledge } from "@odradek/protocol/messages/share_acknowledge";
import { ShareFetch } from "@odradek/protocol/messages/share_fetch";
import { ShareGroupHeartbeat } from "@odradek/protocol/messages/share_group_heartbeat";
import { WriteShareGroupState } from "@odradek/protocol/messages/write_share_group_state";
import { Reader } from "@odradek/protocol/wire/reader";
import type { Group } from "../group.ts";
import type { ShareRequest, ShareResponse } from "../messages.ts";
import type { Model, Step } from "../model.ts";
import { TOPIC } from "../plan.ts";
import { Broker } from "./broker.ts";
import { Exchange } from "./exchange.ts";
import { SessionConnection } from "./session_connection.ts";

const FRAME_BYTES_MAX = 1 << 30;
/** The steps that the request and the response of each API between brokers stand for. */
const STATE_STEPS = new Map<number, readonly [request: Step, response: Step]>([
  [InitializeShareGroupState.key, ["initialization", "initialization"]],
  [ReadShareGroupState.key, ["state read", "state read"]],
  [WriteShareGroupState.key, ["state write request", "state write response"]],
]);

export function tapBrokers(model: Model, groups: readonly Group[]): void {
  const brokers = new Map<string, Broker>();
  model.world.network.onConnection = (process, socket) => {
    if (socket.local.port !== model.nodes.addresses[0]?.port) return;
    const broker = brokers.get(process) ?? new Broker(model, process);
    brokers.set(process, broker);
    socket.observer = new Tap(model, broker, groups);
  };
}

class Tap implements SocketObserver {
  readonly #model: Model;
  readonly #broker: Broker;
  readonly #groups: readonly Group[];
  readonly #requests = new FrameCutter(FRAME_BYTES_MAX);
  readonly #responses = new FrameCutter(FRAME_BYTES_MAX);
  /** Reads the response to each observed request, by correlation id. */
  readonly #pending = new Map<number, (reader: Reader) => void>();
  /** By member id. */
  readonly #sessions = new Map<string, SessionConnection>();
  #hasEnded = false;

  constructor(model: Model, broker: Broker, groups: readonly Group[]) {
    this.#model = model;
    this.#broker = broker;
    this.#groups = groups;
  }

  received(bytes: Uint8Array): void {
    this.#requests.feed(bytes, (frame) => {
      if (this.#broker.isAlive) this.#request(frame);
    });
  }

  sent(bytes: Uint8Array): void {
    this.#responses.feed(bytes, (frame) => {
      if (this.#pending.size === 0 || this.#hasEnded || !this.#broker.isAlive) return;
      const { correlationId } = ResponseHeader.read(new Reader(frame), 0);
      const read = this.#pending.get(correlationId);
      if (read === undefined) return;
      this.#pending.delete(correlationId);
      const reader = new Reader(frame);
      ResponseHeader.read(reader, 1);
      read(reader);
    });
  }

  ended(): void {
    this.#hasEnded = true;
    for (const session of this.#sessions.values()) session.ended();
  }

  #request(frame: Uint8Array): void {
    const header = RequestHeader.read(new Reader(frame), 1);
    const { requestApiKey: key, requestApiVersion: version, correlationId } = header;
    const steps = STATE_STEPS.get(key);
    if (steps !== undefined) {
      this.#pending.set(correlationId, () => this.#broker.reached(steps[1]));
      return this.#broker.reached(steps[0]);
    }
    if (key === ShareGroupHeartbeat.key) return this.#heartbeat(frame);
    const api = [ShareFetch, ShareAcknowledge].find((one) => one.key === key);
    if (api === undefined) return;
    const reader = new Reader(frame);
    RequestHeader.read(reader, 2);
    const request: ShareRequest = api.request.read(reader, version);
    const group = this.#group(request.groupId);
    const member = { id: request.memberId ?? "", name: header.clientId ?? "" };
    const context = { model: this.#model, broker: this.#broker, group, member };
    const session = this.#sessions.get(member.id) ?? new SessionConnection(context);
    this.#sessions.set(member.id, session);
    const exchange = new Exchange(context, request);
    this.#pending.set(correlationId, (body) => {
      const response: ShareResponse = api.response.read(body, version);
      session.responded(exchange, response);
    });
    session.requested(exchange);
  }

  #heartbeat(frame: Uint8Array): void {
    const reader = new Reader(frame);
    const { requestApiVersion: version, correlationId } = RequestHeader.read(reader, 2);
    const group = this.#group(ShareGroupHeartbeat.request.read(reader, version).groupId);
    this.#pending.set(correlationId, (body) => {
      const { assignment } = ShareGroupHeartbeat.response.read(body, version);
      const topicId = this.#model.nodes.topic(TOPIC)?.id;
      const assigned = assignment?.topicPartitions.find((one) => one.topicId === topicId);
      for (const partition of assigned?.partitions ?? []) group.everAssigned.add(partition);
    });
  }

  #group(groupId: string | null): Group {
    return this.#groups.find(({ plan }) => plan.id === groupId) as Group;
  }
}
