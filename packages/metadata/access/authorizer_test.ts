// Decisions by table, and against a model that looks at all ACLs.

import { isInNetwork, parseIpAddress, parseIpNetwork } from "@odradek/base/texts/ip_address";
import {
  ACL_OPERATIONS,
  ACL_RESOURCE_TYPES,
  type AccessOperation,
  type AccessResourceType,
} from "@odradek/protocol/acls";
import * as fc from "fast-check";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { PersistentMap } from "../persistent_map.ts";
import { type AclText, aclsOf } from "../testing/acls.ts";
import { uuidOf } from "../testing/image_of.ts";
import { AclIndex } from "./acl_index.ts";
import { type AclImage, aclText } from "./acls.ts";
import {
  type AccessQuestion,
  type AccessRules,
  decide,
  decideForAll,
  decideForSome,
} from "./authorizer.ts";

const test = suite("authorizer");

function rulesOf(acls: PersistentMap<AclImage>, rest: Partial<AccessRules> = {}): AccessRules {
  const index = new AclIndex();
  index.follow(acls);
  return { superUsers: new Set(), isOpenWithoutAcls: false, acls: index, ...rest };
}

/** `bob Read Topic orders`, from a host. */
function questionOf(text: string): AccessQuestion {
  const [name = "", operation, type, resource = "", host = "10.0.0.9"] = text.split(" ");
  return {
    principal: { type: "User", name },
    host,
    operation: operation as AccessOperation,
    resource: { type: type as AccessResourceType, name: resource },
  };
}

test("decisions for one principal object follow its host and the current ACLs", () => {
  const request = questionOf("bob Read Topic t");
  const rules = rulesOf(aclsOf("Allow User:bob Read Topic t ::1"));
  const isAllowed = (host: string) => decide(rules, { ...request, host }).isAllowed;
  assert.equal(["::1", "::2", "0::1"].map(isAllowed), [true, false, true]);
  rules.acls.follow(aclsOf());
  assert.not.ok(isAllowed("0::1"));
});

test("decideForAll needs a permission on all resources, and no denial on any", () => {
  const all = "Allow User:bob Read Topic *";
  const table: [acls: AclText[], isAllowed: boolean][] = [
    [[], false],
    [[all], true],
    [["Allow User:* All Topic *"], true],
    [["Allow User:alice Read Topic *", "Allow User:bob Read Group *"], false],
    [["Allow User:bob Read Topic t", "Allow User:bob Read Topic t*"], false],
    [["Allow User:bob DescribeConfigs Topic *"], false],
    [["Allow User:bob Read Topic * 10.0.0.9"], false],
    [[all, "Deny User:bob Describe Topic t*"], false],
    [[all, "Deny User:* All Topic t 10.0.0.9"], false],
    [[all, "Deny User:alice All Topic t", "Deny User:bob Write Topic t"], true],
  ];
  const request = { ...questionOf("bob Describe Topic t"), type: "Topic" } as const;
  for (const [acls, isAllowed] of table) {
    const rules = rulesOf(aclsOf(...acls), { isOpenWithoutAcls: true });
    assert.is(decideForAll(rules, request), isAllowed, acls.join());
  }
  assert.ok(decideForAll(rulesOf(aclsOf(), { superUsers: new Set(["User:bob"]) }), request));
  const onCluster = rulesOf(aclsOf("Allow User:bob Describe Cluster kafka-cluster"));
  assert.ok(decideForAll(onCluster, { ...request, type: "Cluster" }));
});

test("decide lets denials win, and takes principals, names, prefixes and hosts as they are", () => {
  const table: [acls: AclText[], allowed: string[], denied: string[]][] = [
    [[], [], ["bob Read Topic t"]],
    [
      ["Allow User:bob Read Topic t"],
      ["bob Read Topic t", "bob Describe Topic t"],
      ["Bob Read Topic t", "bob Write Topic t", "bob Read Topic T", "bob Read Group t"],
    ],
    [
      ["Allow User:* Read Topic t", "Deny User:alice Read Topic t"],
      ["bob Read Topic t", "alice Describe Topic t"],
      ["alice Read Topic t"],
    ],
    [
      ["Allow User:alice Read Topic ord*"],
      ["alice Read Topic orders", "alice Read Topic ord"],
      ["alice Read Topic Orders", "alice Read Topic or"],
    ],
    [
      ["Allow User:alice Write Topic orders", "Deny User:alice All Topic ord*"],
      [],
      ["alice Write Topic orders"],
    ],
    [
      ["Allow User:alice All Topic *", "Deny User:alice Describe Topic t"],
      ["alice Read Topic t", "alice Describe Topic u"],
      ["alice Describe Topic t"],
    ],
    [
      ["Allow User:alice AlterConfigs Cluster kafka-cluster"],
      ["alice DescribeConfigs Cluster kafka-cluster"],
      ["alice Describe Cluster kafka-cluster", "alice Alter Cluster kafka-cluster"],
    ],
    [
      ["Allow User:alice Read Topic t 10.0.0.0/8", "Allow User:alice Read Topic u 127.0.0.1"],
      ["alice Read Topic t 10.9.9.9", "alice Read Topic u 127.0.0.1"],
      ["alice Read Topic t 127.0.0.1", "alice Read Topic u 10.0.0.9"],
    ],
    [["Allow User:a Read Topic t 0:0:0:0:0:0:0:1"], ["a Read Topic t ::1"], ["a Read Topic t ::2"]],
  ];
  for (const [acls, allowed, denied] of table) {
    const rules = rulesOf(aclsOf(...acls));
    for (const text of allowed) assert.ok(decide(rules, questionOf(text)).isAllowed, text);
    for (const text of denied) assert.not(decide(rules, questionOf(text)).isAllowed, text);
  }
});

test("decide names its rule", () => {
  const acls = aclsOf("Deny User:* All Topic t", "Allow User:bob Read Topic u");
  const rules = rulesOf(acls, { superUsers: new Set(["User:root"]), isOpenWithoutAcls: true });
  const ruleOf = (text: string): string => {
    const { rule } = decide(rules, questionOf(text));
    return typeof rule === "string" ? rule : aclText(rule);
  };
  assert.is(ruleOf("root Write Topic t"), "SuperUser");
  assert.is(ruleOf("bob Write Topic v"), "DefaultAllow");
  assert.is(ruleOf("bob Write Topic u"), "DefaultDeny");
  assert.is(
    ruleOf("bob Write Topic t"),
    "StandardAcl(resourceType=TOPIC, resourceName=t, patternType=LITERAL, principal=User:*, " +
      "host=*, operation=ALL, permissionType=DENY)",
  );
});

test("decideForSome finds a permission that no denial covers", () => {
  const table: [acls: AclText[], isAllowed: boolean][] = [
    [[], false],
    [["Allow User:alice Write Topic t"], true],
    [["Allow User:bob Write Topic t", "Allow User:alice Read Topic t"], false],
    [["Allow User:* All Topic t"], true],
    [["Allow User:alice Write Topic *", "Deny User:alice Write Topic t"], true],
    [["Allow User:alice Write Topic t", "Deny User:* Write Topic *"], false],
    [["Allow User:alice Write Topic t", "Deny User:alice Write Topic t"], false],
    [["Allow User:alice Write Topic tt*", "Deny User:alice All Topic t*"], false],
    [["Allow User:alice Write Topic t*", "Deny User:alice All Topic tt*"], true],
    [["Allow User:alice Write Topic t*", "Deny User:alice All Topic t"], true],
    [["Allow User:alice Write Group t"], false],
    [["Allow User:alice Write Topic t 10.0.0.0/8"], true],
    [["Allow User:alice Write Topic t 11.0.0.0/8"], false],
  ];
  const { principal, host, operation } = questionOf("alice Write Topic t");
  for (const [acls, isAllowed] of table) {
    const given = { principal, host, operation, type: "Topic" } as const;
    assert.is(decideForSome(rulesOf(aclsOf(...acls)), given), isAllowed, acls.join(", "));
  }
  const superUsers = new Set(["User:alice"]);
  const rules = rulesOf(aclsOf("Deny User:* All Topic *"), { superUsers });
  assert.ok(decideForSome(rules, { principal, host, operation, type: "Topic" }));
});

const name = fc.constantFrom("a", "ab", "abc", "b", "*");
const acl = fc.record({
  resourceType: fc.constantFrom(2, 3),
  resourceName: name,
  patternType: fc.constantFrom(3, 4),
  principal: fc.constantFrom("User:a", "User:b", "User:*", "Group:a"),
  host: fc.constantFrom("*", "*", "10.0.0.1", "10.0.0.0/24", "::1", "somewhere"),
  operation: fc.constantFrom(2, 3, 4, 8, 10, 11),
  permissionType: fc.constantFrom(2, 3, 3),
});
const question = fc.record({
  principal: fc.record({
    type: fc.constantFrom("User", "Group"),
    name: fc.constantFrom("a", "b", "c"),
  }),
  host: fc.constantFrom("10.0.0.1", "10.0.0.2", "10.0.1.1", "0:0:0:0:0:0:0:1"),
  operation: fc.constantFrom<AccessOperation[]>("Read", "Write", "Describe", "DescribeConfigs"),
  resource: fc.record({
    type: fc.constantFrom<AccessResourceType[]>("Topic", "Group"),
    name: fc.constantFrom("a", "ab", "abcd", "c"),
  }),
});

test("decide agrees with a model that looks at all ACLs, while they come and go", async () => {
  const change = fc.tuple(fc.nat(12), fc.option(acl));
  const changes = fc.array(change, { maxLength: 25 });
  const asked = fc.array(question, { minLength: 1, maxLength: 12 });
  // A resource with many ACLs indexes the later ones by principal and host.
  const crowd = ["a", "ab", "abc", "b", "*"].flatMap((resource) =>
    Array.from({ length: 16 }, (_, i): AclText => `Allow User:x${i} Read Topic ${resource}`),
  );
  const crowded = PersistentMap.from([...aclsOf(...crowd)].map(([id, one]) => [`x${id}`, one]));
  const start = fc.record({ isOpenWithoutAcls: fc.boolean(), isCrowded: fc.boolean() });
  await fc.assert(
    fc.property(changes, asked, start, (all, questions, { isOpenWithoutAcls, isCrowded }) => {
      let acls = isCrowded ? crowded : PersistentMap.empty<AclImage>();
      const rules = rulesOf(acls, { isOpenWithoutAcls });
      for (const [number, draft] of all) {
        const id = uuidOf(number);
        acls = draft === null ? acls.without(id) : acls.with(id, { id, ...draft });
        if (number % 3 === 0) rules.acls.follow(acls);
      }
      rules.acls.follow(acls);
      for (const one of questions) {
        const expected = decideByAll([...acls.values()], one, isOpenWithoutAcls);
        assert.is(decide(rules, one).isAllowed, expected, JSON.stringify([one, ...acls.values()]));
      }
    }),
  );
});

function decideByAll(
  acls: readonly AclImage[],
  { principal, host, operation, resource }: AccessQuestion,
  isOpenWithoutAcls: boolean,
): boolean {
  const covering = acls.filter((one) => {
    if (one.resourceType !== ACL_RESOURCE_TYPES[resource.type]) return false;
    if (one.patternType === 4) return resource.name.startsWith(one.resourceName);
    return one.resourceName === "*" || one.resourceName === resource.name;
  });
  if (covering.length === 0) return isOpenWithoutAcls;
  const code = ACL_OPERATIONS[operation];
  const implied: Readonly<Record<string, readonly number[]>> = {
    Describe: [3, 4, 6, 7],
    DescribeConfigs: [11],
  };
  const about = covering.filter((one) => {
    const isHost = one.host === "*" || isSameHost(one.host, host);
    const isPrincipal = ["User:*", `${principal.type}:${principal.name}`].includes(one.principal);
    const isImplied = one.permissionType === 3 && implied[operation]?.includes(one.operation);
    return isHost && isPrincipal && (one.operation === code || one.operation === 2 || isImplied);
  });
  return about.length > 0 && about.every((one) => one.permissionType === 3);
}

function isSameHost(pattern: string, host: string): boolean {
  const [network, address] = [parseIpNetwork(pattern), parseIpAddress(host)];
  if (network !== undefined && address !== undefined) return isInNetwork(network, address);
  return parseIpAddress(pattern)?.join() === address?.join();
}

test.run();
