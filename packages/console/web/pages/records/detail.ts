// One whole record, in a drawer beside the list.

import type { ComponentChild, VNode } from "preact";
import type { ContentView, RecordView } from "../../../server/records/view.ts";
import { action, badge, facts, muted, nameLink } from "../../components/basics.ts";
import { codeBlock, highlighted } from "../../components/code.ts";
import { Modal } from "../../components/dialog.ts";
import { loaded, notice } from "../../components/states.ts";
import { type InputOf, type OutputOf, useQuery } from "../../lib/api.ts";
import { dd, div, dl, dt, h, h3, p } from "../../lib/dom.ts";
import { bytes, count, localIso } from "../../lib/format.ts";
import { indentJson, isJson } from "../../lib/json.ts";
import { setParams, topicUrl, withParams } from "../../lib/router.ts";
import { resendLetters } from "./export.ts";
import { republishRecord } from "./produce.ts";

const ESCAPE = "\x1b";
const COLOR_CODES = new RegExp(`${ESCAPE}\\[[\\d;]*[mK]`, "g");

export function withoutColors(text: string): string {
  return text.replace(COLOR_CODES, "");
}

function closeDrawer(): void {
  document.querySelector("dialog")?.close();
  setParams({ record: undefined });
}

export function stateBadge(state: RecordView["state"]): VNode | null {
  if (state === "committed") return null;
  return state === "aborted" ? badge("Aborted", "bad") : badge("Uncommitted", "warning");
}

function contentSection(title: string, content: ContentView | null): VNode {
  if (content === null) return div("", h3("", title), p("muted", "null"));
  const { encoding, text, sizeBytes, note, isTruncated } = content;
  const remarks = [
    bytes(sizeBytes),
    encoding === "hex" ? "hexadecimal" : content.format,
    note,
    isTruncated && "truncated",
  ];
  let block = codeBlock(
    text,
    encoding === "hex" ? text.replace(/../g, "$& ") : text.replaceAll(ESCAPE, "␛"),
  );
  if (isJson(text)) block = codeBlock(text, highlighted(indentJson(text)));
  return div("", h3("row", title, muted(remarks.filter(Boolean).join(" · "))), block);
}

function deadLetterNotice(topic: string, source: NonNullable<RecordView["source"]>): VNode {
  const { partition, offset, reason } = source;
  const original = withParams(
    { record: offset === undefined ? "" : `${partition}-${offset}` },
    topicUrl(source.topic),
  );
  const resend = (): void => {
    closeDrawer();
    resendLetters({
      topic,
      sourceTopic: source.topic,
      sourcePartition: partition,
      sourceOffset: offset,
    });
  };
  return notice(
    "warning",
    p("", "Dead letter of ", nameLink(`${source.topic}-${partition}`, original), `: ${reason}`),
    offset !== undefined && div("", action("Resend this record", resend, { icon: "resend" })),
  );
}

function recordView(topic: string, record: RecordView): ComponentChild {
  const { partition, offset, timestamp, state, headers, source } = record;
  const header = ({ key, value }: RecordView["headers"][number]): VNode =>
    div(
      "",
      dt("", key),
      dd(
        "",
        value === null ? muted("null") : `${value.encoding === "hex" ? "0x" : ""}${value.text}`,
      ),
    );
  return [
    facts([
      ["Partition", partition],
      ["Offset", [count(offset), " ", stateBadge(state)]],
      ["Local time", timestamp < 0 ? "None" : localIso(timestamp).replace("T", " ")],
    ]),
    source && deadLetterNotice(topic, source),
    contentSection("Key", record.key),
    contentSection("Value", record.value),
    div(
      "",
      h3("", "Headers"),
      headers.length === 0 ? p("muted", "None") : dl("headers mono", headers.map(header)),
    ),
  ];
}

type DrawerProps = InputOf<"records.get"> & { readonly isReadOnly: boolean };

export function RecordDrawer({ isReadOnly, ...input }: DrawerProps): VNode {
  const { topic } = input;
  const query = useQuery("records.get", input, Infinity);
  const republish = (record: OutputOf<"records.get">) => (): void => {
    closeDrawer();
    republishRecord(topic, record);
  };
  const edit =
    !isReadOnly &&
    query.data &&
    action("Edit and republish", republish(query.data), { icon: "send" });
  const onClose = () => setParams({ record: undefined });
  const body = div(
    "dialog-body",
    loaded(query, (record) => recordView(topic, record)),
  );
  return h(
    Modal,
    { title: "Record", kind: "drawer", onClose },
    body,
    edit && div("dialog-foot", edit),
  );
}
