// The life of the Debian package on one machine, from the installation to a purge and back.

import assert from "node:assert/strict";
import { startMinio } from "../harness/minio.ts";
import { eventually } from "../harness/wait.ts";
import { startKdc } from "../security/kerberos/kdc.ts";
import { checkFeatures, configureFeatures } from "./features.ts";
import type { Machine } from "./machine.ts";
import { step } from "./release_files.ts";
import {
  CONFIG,
  kcat,
  mainPid,
  restart,
  runningVersion,
  serviceLog,
  untilLogged,
  WAIT_MS,
} from "./service.ts";

const NEXT_VERSION = "99.0.0";
const RECORDS = Array.from({ length: 1000 }, (_, index) => `${index}\n`).join("");
const EXPOSURE_MAX = 3;

/** The machine has the package as /odradek.deb, and the archive as /odradek.tar.gz. */
export async function checkLifecycle(machine: Machine): Promise<void> {
  await using minio = await startMinio();
  await using kdc = await startKdc();
  await step("the archive names the missing libatomic", async () => {
    const output = await machine.sh("tar -xf /odradek.tar.gz -C /opt; ! /opt/*/bin/odradek 2>&1");
    assert.match(output, /libatomic\.so\.1.*apt-get install libatomic1/s);
  });
  await step("installs without Node.js, and starts nothing", () => install(machine));
  await step("systemd-analyze", () => analyze(machine));
  await step("runs restricted, as its own user, without fallbacks", () => firstStart(machine));
  await step("log.dirs outside the unit's directories", () => addDirectory(machine));
  await step("serves librdkafka over TLS", async () => {
    await configureFeatures(machine, minio, kdc);
    await restart(machine);
    await kcat(machine, "-P -t kept", RECORDS);
    await checkRecords(machine);
  });
  const [version = "", pid] = [await runningVersion(), await mainPid(machine)];
  await step("upgrades under the running node, which then uses", () => upgrade(machine, version));
  await checkFeatures(machine, minio);
  await step("the node was not restarted, and has only its own version's files", async () => {
    assert.deepEqual([await runningVersion(), await mainPid(machine)], [version, pid]);
    const used = await machine.sh(
      `grep -oE '/usr/lib/odradek/[^/]+/[^/]+' /proc/${pid}/maps | sort -u`,
    );
    await machine.sh(`diff -r /opt/odradek-*/lib "${used}/lib"`);
    assert.doesNotMatch(await serviceLog(machine), /"level":"error"/);
  });
  await step("restarts into the new version with its data", () => runs(machine, NEXT_VERSION));
  await step("downgrades under a node with a replaced Node.js", () => downgrade(machine, version));
  await step("systemd restarts a killed node", () => kill(machine));
  await step("removal keeps the configuration and the data", () => remove(machine, version));
  await step("a purge keeps only the data and its user", () => purge(machine, version));
  await step("the archive's unit serves the same data", async () => {
    await machine.sh(`apt-get remove -y odradek; ln -s /opt/odradek-* /opt/odradek
      cp /opt/odradek/config/odradek.service /etc/systemd/system/`);
    await runs(machine, version);
  });
}

async function checkRecords(machine: Machine): Promise<void> {
  assert.equal(await kcat(machine, "-C -t kept -e"), RECORDS);
}

async function runs(machine: Machine, version: string): Promise<void> {
  await restart(machine);
  assert.equal(await runningVersion(), version);
  await checkRecords(machine);
}

async function install(machine: Machine): Promise<void> {
  const { sh } = machine;
  await sh("umask 077; apt-get install -y /odradek.deb");
  assert.equal(await sh("command -v node nodejs || true; dpkg --verify odradek"), "");
  assert.equal(await sh("systemctl show -P UnitFileState odradek"), "disabled");
  assert.equal(await mainPid(machine), "0");
  const owners = await sh("stat -c '%U:%G %a' /etc/odradek /var/lib/odradek");
  assert.equal(owners, "root:odradek 750\nodradek:odradek 750");
  const complete = `. /usr/share/bash-completion/completions/odradek
    COMP_WORDS=(odradek topi) COMP_CWORD=1; _odradek odradek topi; echo $COMPREPLY`;
  assert.equal(await sh("runuser -u daemon bash", complete), "topics");
}

async function analyze({ sh }: Machine): Promise<string> {
  assert.equal(await sh("systemd-analyze verify --man=no odradek.service 2>&1"), "");
  const report = await sh("systemd-analyze security odradek.service");
  const exposure = Number(/exposure level for \S+ ([\d.]+)/.exec(report)?.[1]);
  assert.ok(exposure < EXPOSURE_MAX, report);
  return `verified, exposure ${exposure}`;
}

async function firstStart(machine: Machine): Promise<void> {
  const { sh } = machine;
  await sh("systemctl enable --now odradek");
  await untilLogged(machine, / ready in /);
  assert.match(await sh("odradek health"), /^ready/);
  const pid = await mainPid(machine);
  const status = await sh(`cat /proc/${pid}/status`);
  assert.match(status, new RegExp(`^Uid:\t${await sh("id -u odradek")}\t`, "m"));
  for (const line of [/^CapBnd:\t0+$/m, /^CapEff:\t0+$/m, /^NoNewPrivs:\t1/m, /^Seccomp:\t2/m]) {
    assert.match(status, line);
  }
  for (const path of ["/etc/odradek", "/usr/lib/odradek", "/srv", "/tmp"]) {
    assert.match(await sh(`! touch /proc/${pid}/root${path}/file 2>&1`), /Read-only file system/);
  }
  assert.doesNotMatch(await serviceLog(machine), /fallbacks/);
}

async function addDirectory(machine: Machine): Promise<void> {
  const { sh, write } = machine;
  await sh(`install -d -o odradek -g odradek -m 750 /srv/disk2
    sed -i 's|^log.dirs=.*|&,/srv/disk2|' ${CONFIG}
    systemctl restart odradek`);
  await untilLogged(machine, /\/srv\/disk2.*read-only.*ReadWritePaths/);
  write("/etc/systemd/system/odradek.service.d/disks.conf", [
    "[Service]",
    "ReadWritePaths=-/srv/disk2",
  ]);
  await restart(machine);
  await sh("odradek topics --create --topic spread --partitions 4; ls -d /srv/disk2/spread-*");
}

/** The next version has other names for all shared modules, as a real one would. */
async function upgrade({ sh }: Machine, version: string): Promise<void> {
  await sh(`dpkg-deb -R /odradek.deb /next; cd /next
    sed -i 's/^Version: .*/Version: ${NEXT_VERSION}-1/' DEBIAN/control; rm DEBIAN/md5sums
    cd usr/lib/odradek/package; echo ${NEXT_VERSION} >VERSION
    cd lib/node_modules/@odradek/cli/dist/bundle
    sed -i 's|"${version}"|"${NEXT_VERSION}"|; s|"./chunk-|"./next-chunk-|g' *.js
    for file in chunk-*; do mv $file next-$file; done
    dpkg-deb -Znone -b /next /next.deb; cp ${CONFIG} /root/saved`);
  assert.match(await sh("apt-get install -y /next.deb"), /A running process keeps using Odradek/);
  assert.ok((await sh(`cmp ${CONFIG} /root/saved; odradek --version`)).includes(NEXT_VERSION));
}

async function downgrade(machine: Machine, version: string): Promise<void> {
  const { sh } = machine;
  const node = "/usr/lib/odradek/current/runtime/node";
  const inode = (path: string): Promise<string> => sh(`stat -L -c %i ${path}`);
  const packaged = await inode(node);
  await sh(`install /opt/odradek-*/runtime/node ${node}`);
  await restart(machine);
  assert.equal(await inode(`/proc/${await mainPid(machine)}/exe`), await inode(node));
  assert.notEqual(await inode(node), packaged);
  await sh("apt-get install -y --allow-downgrades /odradek.deb");
  // The first snapshot is no longer in use.
  assert.equal(await sh("cat /usr/lib/odradek/snapshots/*/VERSION"), `${version}\n${NEXT_VERSION}`);
  await runs(machine, version);
}

async function kill(machine: Machine): Promise<void> {
  const pid = await mainPid(machine);
  assert.notEqual(pid, "0");
  await machine.sh(`kill -KILL ${pid}`);
  await eventually(async () => assert.ok(![pid, "0"].includes(await mainPid(machine))), WAIT_MS);
  await untilLogged(machine, / ready in /);
  await checkRecords(machine);
}

async function remove(machine: Machine, version: string): Promise<void> {
  await machine.sh(`apt-get remove -y odradek
    test -e /var/lib/odradek/single-node/.kafka_cleanshutdown
    test ! -e /usr/lib/odradek
    cmp ${CONFIG} /root/saved
    apt-get install -y /odradek.deb
    systemctl is-enabled odradek`);
  await runs(machine, version);
}

async function purge(machine: Machine, version: string): Promise<void> {
  const { sh } = machine;
  const user = await sh("id odradek");
  await sh(`apt-get purge -y odradek; test ! -e ${CONFIG}`);
  const left = await sh("find /etc /usr /var -name '*odradek*' -prune | sort");
  // The first two hold files that the operator created.
  const kept = ["/etc/odradek", "/etc/systemd/system/odradek.service.d"];
  assert.deepEqual(left.split("\n"), [...kept, "/var/lib/odradek", "/var/log/odradek"]);
  const output = await sh("adduser --system other; apt-get install -y /odradek.deb");
  assert.match(output, /has the data of a node/);
  await sh(`cp /root/saved ${CONFIG}`);
  assert.equal(await sh("id odradek"), user);
  await runs(machine, version);
}
