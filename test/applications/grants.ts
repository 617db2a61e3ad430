// The ACLs of an application, and the check that they are neither too few nor too many.

type Operation =
  "Read" | "Write" | "Create" | "Alter" | "Describe" | "DescribeConfigs" | "AlterConfigs";

/** A name that ends in `*` is a prefix. The description is a cell of the manual. */
export type Grant = readonly [
  type: "topic" | "group" | "transactionalId",
  name: string,
  operations: readonly Operation[],
  description: string,
];

/** The ACLs of an application that only consumes in a group and produces. */
export function copyGrants(name: string): Grant[] {
  return [
    ["topic", `${name}.in`, ["Read"], "input topics"],
    ["topic", `${name}.out`, ["Write"], "output topics"],
    ["group", name, ["Read"], "its group"],
  ];
}

/** The section `acls` of a file for `odradek apply`. */
export function manifestAcls(user: string, grants: readonly Grant[]): object[] {
  return grants.map(([type, name, operations]) => ({
    principal: `User:${user}`,
    [type]: name.replace(/\*$/, ""),
    pattern: name.endsWith("*") ? "prefixed" : "literal",
    operations,
  }));
}

const DECISION = new RegExp(
  String.raw`Principal = User:(\S+) is (Allowed|Denied) operation = (\w+) from host = \S+ ` +
    String.raw`on resource = (\w+):LITERAL:(\S+) for request = (\w+)`,
  "g",
);

/** Lists the user's denied requests and unused ACLs, from the authorizer's log at DEBUG. */
export function grantProblems(user: string, grants: readonly Grant[], log: string): string[] {
  const denied = new Set<string>();
  let unused = grants.flatMap(([type, name, operations]) =>
    operations.map((operation) => ({ type, name, operation })),
  );
  for (const match of log.matchAll(DECISION)) {
    const [, principal, verdict, operation = "", type = "", name = "", api] = match;
    if (principal !== user) continue;
    if (verdict === "Denied") {
      denied.add(`denied: ${operation} on ${type} ${name}, for ${api}`);
      continue;
    }
    unused = unused.filter(
      (acl) =>
        !(isSame(acl.operation, operation) && isSame(acl.type, type) && covers(acl.name, name)),
    );
  }
  return [...denied, ...unused.map((acl) => `unused: ${acl.operation} on ${acl.type} ${acl.name}`)];
}

function isSame(declared: string, logged: string): boolean {
  return declared.toLowerCase() === logged.replaceAll("_", "").toLowerCase();
}

function covers(pattern: string, name: string): boolean {
  return pattern.endsWith("*") ? name.startsWith(pattern.slice(0, -1)) : name === pattern;
}
