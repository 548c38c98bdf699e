/** Earlier releases: their executables, built from git, and a mesh with data that the first one wrote. */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { copyFile, mkdir, writeFile } from 'node:fs/promises';
import { request } from 'node:http';
import { dirname, join, resolve } from 'node:path';
import { json } from 'node:stream/consumers';
import { cacheFolder } from '#scripts/executable/node-base.ts';
import type { Host } from '../lab/host/host.ts';
import { setClock } from './clocks.ts';
import { robonetOk, statusOf } from './documents.ts';
import { shell } from './plugins.ts';

type Row = Record<string, string | null>;

/** The commits of data format 1 and 2, and of releases 0.2 to 0.7. */
type Release = 'b7fa499' | 'b4890c2d' | 'eaa91080' | 'a0c9b775' | '7c9d13a4' | '6eb492d3' | '55b1502ae' | 'e7a6c7b97';

const ROOT = resolve(import.meta.dirname, '../../..');

/** State folders that a release wrote, and what it reported about them. */
export const RELEASED_STATE = join(ROOT, 'test/fixtures/state-b7fa499');
export const RELEASED_FEATURE_STATE = join(ROOT, 'test/fixtures/state-b4890c2d');
export const RELEASED_APP_STATE = join(ROOT, 'test/fixtures/state-eaa91080');
export const RELEASED_HOME_STATE = join(ROOT, 'test/fixtures/state-a0c9b775');
export const RELEASED_CARD_STATE = join(ROOT, 'test/fixtures/state-7c9d13a4');
export const RELEASED_OPERATION_STATE = join(ROOT, 'test/fixtures/state-6eb492d3');
export const RELEASED_HOLD_STATE = join(ROOT, 'test/fixtures/state-55b1502ae');
export const RELEASED_GATE_STATE = join(ROOT, 'test/fixtures/state-e7a6c7b97');
/** Lets a state folder open on another machine. */
export const PORTABLE_CONFIG = 'hardware_binding: none\n';

/** The releases that use-case tests run beside this version. */
const RUN_BY_TESTS: readonly Release[] = ['7c9d13a4', '55b1502ae', 'e7a6c7b97'];

/** Builds those releases. That installs their packages, so it must happen outside the lab. */
export function buildReleases(): void {
  for (const release of RUN_BY_TESTS) releasedProgram('robonet', release);
}

/**
 * Builds the release on first use, with the Node and the packages that it pinned. That needs the full git history, and the
 * npm registry, which the lab cannot reach.
 */
export function releasedProgram(name: 'robonet' | 'provision', release: Release = 'b7fa499'): string {
  const dist = join(cacheFolder(), 'releases', release);
  if (!existsSync(dist)) {
    // Two test files may build the same release at once.
    mkdirSync(dirname(dist), { recursive: true });
    const source = mkdtempSync(`${dist}-source-`);
    execFileSync('git', ['archive', '--output', join(source, 'source.tar'), release], { cwd: ROOT });
    execFileSync('tar', ['-xf', 'source.tar'], { cwd: source });
    const only = `agent-${process.arch},provision-${process.arch}`;
    execFileSync(process.execPath, ['scripts/bootstrap.mjs', 'build', '--only', only], { cwd: source });
    if (!existsSync(dist)) renameSync(join(source, 'dist'), dist);
    rmSync(source, { recursive: true });
  }
  return join(dist, `${name}-linux-${process.arch}`);
}

/** Stops the agent, and saves its state with the volumes, the admin's keys, the backup and the key for releases. */
export async function recordState(host: Host, fixture: string, expected: { recordedAt: number }): Promise<void> {
  await shell(
    host,
    `robonet agent stop
if mountpoint -q /run/robonet-volumes/pool; then
  fsfreeze --freeze /run/robonet-volumes/pool
  trap 'fsfreeze --unfreeze /run/robonet-volumes/pool' EXIT
fi
mkdir -p /root/.config/robonet /root/backup
tar -Sczf /var/tmp/state.tar.gz --exclude=agent.log --exclude=reserve -C / var/lib/robonet root/.config/robonet root/backup \\
  $(cd /; find etc/robonet -name release.pub)`,
  );
  await mkdir(fixture, { recursive: true });
  await copyFile(host.path('/var/tmp/state.tar.gz'), join(fixture, `${host.name}.tar.gz`));
  await writeFile(join(fixture, 'expected.json'), `${JSON.stringify(expected, null, 2)}\n`);
}

/** Starts the agent on the recorded state of its host, which needs the alteration `followOwnClock`. */
export async function openState(host: Host, fixture: string): Promise<void> {
  const { recordedAt } = JSON.parse(readFileSync(join(fixture, 'expected.json'), 'utf8')) as { recordedAt: number };
  await host.writeFile('/etc/robonet/config.yaml', PORTABLE_CONFIG);
  await copyFile(join(fixture, `${host.name}.tar.gz`), host.path('/var/tmp/state.tar.gz'));
  // Results, old versions and certificates expire, so the agent runs a minute after the recording.
  await setClock(host, recordedAt + 60_000 - Date.now());
  // hardware.json describes the recording machine, so any other machine rightly reports changed hardware.
  await shell(host, 'tar -xzf /var/tmp/state.tar.gz --exclude=hardware.json -C /; robonet agent install');
}

function call(host: Host, method: string, body: object): Promise<{ readonly tokenId?: string }> {
  return new Promise((done, fail) => {
    const options = {
      socketPath: host.path('/run/robonet/agent.sock'),
      method: 'POST',
      path: `/v1/${method}`,
      agent: false,
    };
    request(
      options,
      (response) =>
        void json(response).then(
          (value) =>
            response.statusCode === 200
              ? done((value as { result: object }).result)
              : fail(new Error(JSON.stringify(value))),
          fail,
        ),
    )
      .on('error', fail)
      .end(JSON.stringify(body));
  });
}

/** Makes and revokes invitations at the leader until the log has passed its next snapshot, which is taken every 1,000 entries. */
export async function fillLogToSnapshot(leader: Host): Promise<void> {
  const { commitIndex } = (await statusOf(leader)).mesh!;
  const inviteAndRevoke = async (): Promise<void> => {
    const { tokenId } = await call(leader, 'invite', { role: 'member', uses: 1, expiresInMs: 60_000, label: null });
    await call(leader, 'revoke-invitation', { tokenId });
  };
  for (let index = commitIndex % 1_000; index < 1_020; index += 20)
    await Promise.all(Array.from({ length: 10 }, inviteAndRevoke));
}

/** The stored data of a node as its commands report it, without what changes by itself. */
export async function storedData(host: Host) {
  const { mesh, self, nodes, degraded } = await statusOf(host);
  const { tasks } = await robonetOk<{ tasks: Row[] }>(host, ['tasks']);
  // `robonet task` would wait for a task that still runs.
  const finished = tasks.filter(({ exitCode }) => exitCode !== null);
  const { schedules } = await robonetOk<{ schedules: Row[] }>(host, ['schedule']);
  const { invitations } = await robonetOk<{ invitations: Row[] }>(host, ['invite', 'list']);
  const federation = await robonetOk<{ self: Row; sites: Row[] }>(host, ['federation']);
  return {
    mesh: mesh?.id,
    self: self.aid,
    degraded,
    members: nodes.map(({ name, aid, joinedAt }) => ({ name, aid, joinedAt })),
    invitations: invitations.filter(({ label }) => label !== null),
    tasks: await Promise.all(
      finished.map(async ({ id, command, exitCode }) => ({
        id,
        command,
        exitCode,
        output: await host.check(['robonet', 'task', String(id)]),
      })),
    ),
    schedules: schedules.map(({ id, sentence }) => ({ id, sentence })),
    sites: [federation.self, ...federation.sites].map(({ name, fingerprint }) => ({ name, fingerprint })),
  };
}
