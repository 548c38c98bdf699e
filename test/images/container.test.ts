/** `Dockerfile.agent`, built and run with podman by the commands in its head, on the network of a host of the virtual LAN. */
import { mkdtemp, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import type { StatusAnswer } from '#agent/features/cluster/status/public/status-answer.ts';
import { runChecked } from '#test/lan/lab/command.ts';
import { waitFor } from '#test/lan/lab/wait-for.ts';
import { robonetOk } from '#test/lan/stage/documents.ts';
import { useLan } from '#test/lan/stage/lan.ts';
import { found, waitForMembers } from '#test/lan/stage/mesh.ts';
import { robonetProgram } from '#test/lan/stage/programs.ts';
import { CONTAINER_ARCHITECTURES, containerBase } from './container-base.ts';

const ROOT = resolve(import.meta.dirname, '../..');
const BASE = 'debian:bookworm-slim';
const WITHIN_MS = 300_000;
/** An engine that works also where the tests themselves are contained: no systemd, no raising of limits. */
const ENGINE = `[containers]
default_ulimits = ["nofile=1024:1024", "nproc=1024:1024"]
log_driver = "k8s-file"
[engine]
runtime = "runc"
cgroup_manager = "cgroupfs"
events_logger = "none"
`;

const lan = useLan(
  () => [{ name: 'laptop', programs: { robonet: robonetProgram() } }, { name: 'server' }],
  async () => found(lan.host('laptop')),
);
let folder = '';

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'robonet-engine-'));
  await writeFile(join(folder, 'engine.conf'), ENGINE);
});
afterEach(async () => {
  await podman('rm', '--all', '--force');
  await rm(folder, { recursive: true });
});

async function podman(...words: readonly string[]): Promise<string> {
  const there = [
    'nsenter',
    `--net=/run/netns/${lan.host('server').description.namespace}`,
    'env',
    '-C',
    ROOT,
    `CONTAINERS_CONF=${folder}/engine.conf`,
  ];
  const storage = [
    '--storage-driver=vfs',
    `--root=${folder}/root`,
    `--runroot=${folder}/run`,
    `--tmpdir=${folder}/tmp`,
  ];
  return (await runChecked([...there, 'podman', ...storage, ...words], { timeoutMs: WITHIN_MS })).stdout;
}

/** The words after `docker VERB` in the head of the file. */
async function documented(verb: string): Promise<readonly string[]> {
  const [, words] =
    new RegExp(`^#   docker ${verb} (.+)$`, 'm').exec(await readFile(join(ROOT, 'Dockerfile.agent'), 'utf8')) ?? [];
  if (words === undefined) throw new Error(`Dockerfile.agent does not say how to ${verb}`);
  return words.split(' ');
}

async function start(): Promise<StatusAnswer> {
  await podman('run', ...(await documented('run')));
  const { value } = await waitFor(
    'its agent answers',
    { withinMs: WITHIN_MS, everyMs: 1_000, evidence: () => podman('logs', 'robonet') },
    () => podman('exec', 'robonet', 'robonet', 'status', '--json'),
  );
  return JSON.parse(value);
}

test.each(CONTAINER_ARCHITECTURES)(
  'a node of kind container, %s: without rights it finds its mesh by multicast, and is itself again in a new container',
  { timeout: 4 * WITHIN_MS },
  async (architecture, arch) => {
    const laptop = lan.host('laptop');
    await podman('import', `--arch=${architecture}`, await containerBase(architecture), BASE);
    await podman(
      'build',
      '--pull-never',
      '--layers=false',
      '--network=none',
      '--format=docker',
      `--platform=linux/${architecture}`,
      ...(await documented('build')),
    );
    const [whole = NaN, base = NaN] = (await podman('image', 'inspect', '--format={{.Size}}', 'robonet-agent', BASE))
      .split('\n')
      .map(Number);
    expect(whole - base - (await stat(robonetProgram(arch))).size).toBeLessThan(1_000_000);
    const { name, fingerprint } = (await start()).self;
    expect(await podman('exec', 'robonet', 'cat', '/proc/1/status')).toMatch(/^Uid:\t7411\t[^]*^CapEff:\t0+$/m);
    const asking = await documented('exec');
    await Promise.all([
      podman('exec', ...asking),
      waitFor('it asks, and is approved', { withinMs: WITHIN_MS, everyMs: 1_000 }, () =>
        robonetOk(laptop, ['approve', fingerprint]),
      ),
    ]);
    await waitForMembers(laptop, ['laptop', name], lan.evidence);
    expect(JSON.parse(await podman('exec', 'robonet', 'robonet', 'version', '--json'))).toMatchObject({ arch });
    await expect(podman('exec', 'robonet', 'robonet', 'run', '--on', name, '--', 'id')).rejects.toThrow(
      'cannot sandbox commands',
    );
    await podman('healthcheck', 'run', 'robonet');

    await podman('stop', 'robonet');
    expect(await podman('inspect', '--format={{.State.ExitCode}}', 'robonet')).toBe('0\n');
    await podman('rm', 'robonet');
    expect(await start()).toMatchObject({ state: 'member', self: { name, fingerprint } });
    await waitForMembers(laptop, ['laptop', name], lan.evidence);
    await robonetOk(laptop, ['node', 'forget', name]);
  },
);
