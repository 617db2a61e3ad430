// The SBOMs of packages, cut from that of the real workspace.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { root } from "../checks/sources.ts";
import { type Sbom, sbomOf, workspaceSbom } from "./sbom.ts";

const test = suite("sbom");
const workspace = workspaceSbom();
const namesIn = ({ components }: Sbom): string[] => components.map(({ name }) => name);

test("an SBOM lists the indirect dependencies of its package, and no others", () => {
  const names = namesIn(sbomOf(workspace, "@odradek/operations"));
  for (const name of ["@odradek/base", "snappy", "sonic-boom"]) assert.ok(names.includes(name));
  for (const name of ["@odradek/broker", "koffi", "uvu"]) assert.not(names.includes(name));
  assert.ok(names.includes("jose"), "a development dependency also uses it");
});

test("an SBOM names no folder or registry, and every reference resolves", () => {
  const externalReferences = [{ type: "distribution", url: "https://registry.example.org/a.tgz" }];
  const components = workspace.components.map((one) => ({ ...one, externalReferences }));
  const sbom = sbomOf({ ...workspace, components }, "odradek");
  assert.is(sbom.metadata.component.name, "odradek");
  for (const text of [root, "registry.example.org"]) assert.not.match(JSON.stringify(sbom), text);
  const refs = [sbom.metadata.component, ...sbom.components].map((one) => one["bom-ref"]);
  assert.equal(sbom.dependencies.map(({ ref }) => ref).sort(), refs.sort());
});

test("bundled packages are listed without what they declare; excluded ones are not listed", () => {
  const joined = sbomOf(workspace, "@odradek/testing", { bundled: ["@odradek/log"] });
  assert.equal(namesIn(joined), ["@odradek/log"]);
  assert.ok(namesIn(sbomOf(workspace, "@odradek/log")).includes("koffi"));
  const log = sbomOf(workspace, "@odradek/log", { isExcluded: (name) => name === "koffi" });
  assert.not(namesIn(log).some((name) => name.includes("koffi")));
});

test.run();
