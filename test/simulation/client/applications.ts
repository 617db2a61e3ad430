// The four ways in which an application consumes in a group, written as the manual shows them.

import {
  type GroupConsumer,
  type Producer,
  type RecordBatch,
  type RunOptions,
  TransactionError,
} from "@odradek/client";
import { between, oneOf } from "../workload/chances.ts";
import { handle, unreliableInput } from "./handler.ts";
import type { Member, MemberApplication } from "./member.ts";
import { type Application, GROUP, HANDLER_TIMEOUT_MS, OUTPUT_BYTES_MAX } from "./plan.ts";
import { DEAD_LETTERS, hasOversizedOutput, INPUT, type Input, OUTPUT } from "./topics.ts";

const TRANSACTION_TIMEOUT_MS = 5000;

export const APPLICATIONS: Readonly<Record<Application, (member: Member) => MemberApplication>> = {
  run: runApplication,
  batches: batchApplication,
  transactions: transactionalApplication,
  processor: processorApplication,
};

function handlerOptions({ model: { plan } }: Member): Omit<RunOptions, "order"> {
  return {
    concurrency: plan.concurrency,
    retry: { maxAttempts: plan.maxAttempts, initialMs: 50, maxMs: 400 },
    timeoutMs: HANDLER_TIMEOUT_MS,
    deadLetters: DEAD_LETTERS.name,
  };
}

function autoCommitting(member: Member): GroupConsumer {
  const { kafka, random } = member.process;
  const autoCommitMs = between(random, 500, 5000);
  return kafka.consumer(GROUP, { ...member.groupOptions(), autoCommitMs });
}

function runApplication(member: Member): MemberApplication {
  const client = autoCommitting(member);
  const options = { ...handlerOptions(member), order: member.model.plan.order };
  const input = unreliableInput(member);
  const run = (signal: AbortSignal): Promise<void> =>
    client.run(input, (record, context) => handle(member, { record, context }), {
      ...options,
      signal,
    });
  return { client, canStopByClose: true, run };
}

function batchApplication(member: Member): MemberApplication {
  const { model, process, control } = member;
  const client = autoCommitting(member);
  const run = async (signal: AbortSignal): Promise<void> => {
    const maxRecords = oneOf(process.random, [1, 5, 50]);
    for await (const batch of client.batches(INPUT, { maxRecords, signal })) {
      if (!process.isAlive) return;
      process.log("handles", describe(batch));
      control.expectAllowed({ partition: batch.partition, offset: batch.firstOffset });
      for (const record of batch) {
        const end = model.handlers.begin(process.name, record);
        await process.sleep(0, 40);
        end("done");
      }
    }
  };
  return { client, canStopByClose: false, run };
}

function transactionalApplication(member: Member): MemberApplication {
  const { model, process, control } = member;
  const client = process.kafka.consumer(GROUP, {
    ...member.groupOptions(),
    isolationLevel: "read_committed",
    autoCommitMs: false,
  });
  const newProducer = (): Producer =>
    process.kafka.producer({
      transactionalId: `copier-${member.slot}`,
      transactionTimeoutMs: TRANSACTION_TIMEOUT_MS,
      deliveryTimeoutMs: TRANSACTION_TIMEOUT_MS,
    });
  const run = async (signal: AbortSignal): Promise<void> => {
    let producer = newProducer();
    const maxRecords = oneOf(process.random, [3, 20, 500]);
    for await (const batch of client.batches(INPUT, { maxRecords, signal })) {
      if (!process.isAlive) return;
      process.log("handles", describe(batch));
      control.expectAllowed({ partition: batch.partition, offset: batch.firstOffset });
      try {
        await copy(member, { client, producer, batch });
      } catch (error) {
        model.note(process.name, "transaction failed", `${error}`);
        if (!(error instanceof TransactionError) || error.kind === "aborted") continue;
        model.note(process.name, "producer replaced");
        await producer.close();
        producer = newProducer();
      }
    }
    await producer.close();
  };
  return { client, canStopByClose: false, run };
}

interface Copy {
  readonly client: GroupConsumer;
  readonly producer: Producer;
  readonly batch: RecordBatch<string, Input>;
}

function copy({ model, process }: Member, { client, producer, batch }: Copy): Promise<void> {
  const outputs = [...batch].flatMap(({ key, value }) =>
    [0, 1].map((part) => ({ key, value: { id: value?.id ?? 0, part } })),
  );
  const commitsFirst = process.random.below(2) === 0;
  return producer.transaction(async (transaction) => {
    if (commitsFirst) transaction.commit(client);
    await transaction.sendAll(OUTPUT, outputs);
    const fails = !model.ending.aborted && process.random.below(10) === 0;
    if (fails) throw new Error("The callback failed on purpose");
    if (!commitsFirst) transaction.commit(client);
  });
}

function processorApplication(member: Member): MemberApplication {
  const { kafka, random } = member.process;
  const client = kafka.processor(GROUP, {
    ...member.groupOptions(),
    transactionTimeoutMs: TRANSACTION_TIMEOUT_MS,
    commitIntervalMs: oneOf(random, [100, 1000, 3000]),
    maxRecords: oneOf(random, [3, 20, 10_000]),
  });
  const run = (signal: AbortSignal): Promise<void> =>
    client.run(
      unreliableInput(member),
      (record, context) => {
        const id = record.value?.id ?? 0;
        const perform = (part: number): void => {
          const padding = " ".repeat(part === 1 && hasOversizedOutput(id) ? OUTPUT_BYTES_MAX : 0);
          const output = { key: record.key, value: { id, part, padding } };
          context.send(OUTPUT, output);
          output.value.id = 0;
        };
        return handle(member, { record, context, perform });
      },
      { ...handlerOptions(member), signal },
    );
  return { client, canStopByClose: true, run };
}

function describe({ partition, firstOffset, nextOffset }: RecordBatch<string, Input>): string {
  return `partition ${partition}, offsets ${firstOffset} to ${nextOffset - 1}`;
}
