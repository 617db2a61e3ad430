// One thread of a simulated process, which can stall while the others run. A stalled thread's
// timers do not fire, its sockets are not read, and calls to it wait. Disk operations that it has
// started still complete.

import type { Clock, Receiver, Socket, SocketHandle, Timer, Transport } from "@odradek/base";

export class SimulatedThread {
  readonly name: string;
  readonly clock: Clock;
  readonly transport: Transport;
  readonly #processClock: Clock;
  readonly #sockets = new Set<ThreadSocket>();
  /** The tasks that became due during the stall, in order; undefined while the thread runs. */
  #held: (() => void)[] | undefined;
  #stalledAtMs = 0;

  constructor(name: string, { clock, transport }: { clock: Clock; transport: Transport }) {
    this.name = name;
    this.#processClock = clock;
    this.clock = {
      ...clock,
      soon: (task) => clock.soon(() => this.run(task)),
      schedule: (ms, task) => this.#schedule(ms, task),
    };
    const { takeOver } = transport;
    this.transport = {
      listen: (address, accept, options) =>
        transport.listen(address, (socket) => this.run(() => accept(this.own(socket))), options),
      connect: async (address, signal) => this.own(await transport.connect(address, signal)),
      ...(takeOver && { takeOver: (handle) => this.own(takeOver(handle)) }),
    };
  }

  get isStalled(): boolean {
    return this.#held !== undefined;
  }

  /** The duration of the current stall; 0 if there is none. */
  get stalledMs(): number {
    return this.isStalled ? this.#processClock.monotonic() - this.#stalledAtMs : 0;
  }

  /** Stalls the thread until the returned function is called. */
  stall(): () => void {
    const held: (() => void)[] = [];
    this.#held = held;
    this.#stalledAtMs = this.#processClock.monotonic();
    for (const socket of this.#sockets) socket.adjust();
    // Each task gets its own turn. Tasks that arrive meanwhile queue up behind them.
    const next = (): void => {
      const task = held.shift();
      if (task === undefined) return this.#resume();
      this.#processClock.soon(next);
      task();
    };
    return () => this.#processClock.soon(next);
  }

  /** Runs the task now, or after the stall. */
  run(task: () => void): void {
    if (this.#held === undefined) task();
    else this.#held.push(task);
  }

  /** Resolves after the stall; undefined if the thread runs. */
  running(): Promise<void> | undefined {
    return this.isStalled ? new Promise((resolve) => this.run(resolve)) : undefined;
  }

  /** Makes this thread the reader of a socket. */
  own(socket: Socket): Socket {
    const owned = new ThreadSocket(socket, this, () => this.#sockets.delete(owned));
    this.#sockets.add(owned);
    owned.adjust();
    return owned;
  }

  #resume(): void {
    this.#held = undefined;
    for (const socket of this.#sockets) this.#processClock.soon(() => socket.adjust());
  }

  #schedule(ms: number, task: () => void): Timer {
    let isCancelled = false;
    const timer = this.#processClock.schedule(ms, () => {
      if (this.#held === undefined) task();
      else this.#held.push(() => isCancelled || task());
    });
    return {
      cancel: () => {
        isCancelled = true;
        timer.cancel();
      },
    };
  }
}

class ThreadSocket implements Socket {
  readonly local: Socket["local"];
  readonly remote: Socket["remote"];
  readonly #socket: Socket;
  readonly #thread: SimulatedThread;
  readonly #forget: () => void;
  #isPausedByOwner = false;
  #isPaused = false;
  #isHandedOver = false;

  constructor(socket: Socket, thread: SimulatedThread, forget: () => void) {
    this.local = socket.local;
    this.remote = socket.remote;
    this.#socket = socket;
    this.#thread = thread;
    this.#forget = forget;
  }

  get pendingBytes(): number {
    return this.#socket.pendingBytes;
  }

  /** Pauses the socket while its owner or the stall requires that. */
  adjust(): void {
    const isPaused = this.#isPausedByOwner || this.#thread.isStalled;
    if (isPaused === this.#isPaused || this.#isHandedOver) return;
    this.#isPaused = isPaused;
    if (isPaused) this.#socket.pause();
    else this.#socket.resume();
  }

  receive(receiver: Receiver): void {
    this.#socket.receive({
      received: (bytes) => receiver.received(bytes),
      drained: () => this.#thread.run(() => receiver.drained()),
      ...(receiver.inputEnded && {
        inputEnded: () => this.#thread.run(() => receiver.inputEnded?.()),
      }),
      ended: (cause) => {
        this.#forget();
        this.#thread.run(() => receiver.ended(cause));
      },
    });
  }

  write(...[parts, leases]: Parameters<Socket["write"]>): boolean {
    return this.#socket.write(parts, leases);
  }

  pause(): void {
    this.#isPausedByOwner = true;
    this.adjust();
  }

  resume(): void {
    this.#isPausedByOwner = false;
    this.adjust();
  }

  close(): void {
    this.#socket.close();
  }

  destroy(cause?: Error): void {
    this.#socket.destroy(cause);
  }

  handOver(): SocketHandle | undefined {
    const handle = this.#socket.handOver?.();
    this.#isHandedOver = handle !== undefined;
    if (this.#isHandedOver) this.#forget();
    return handle;
  }
}
