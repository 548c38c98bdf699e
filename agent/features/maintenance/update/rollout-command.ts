/** `robonet update start`, `status`, `cancel` and `follow`. */
import { createReadStream, statSync } from 'node:fs';
import { RELEASES_PREFIX } from '#agent/features/storage/objects/public/releases.ts';
import type { AgentClient } from '#agent/api/client.ts';
import { clientFor } from '#agent/cli/connection.ts';
import { approved } from '#agent/features/cluster/approvals/public/approval.ts';
import { confirm } from '#agent/features/cluster/approvals/public/run-operation.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { EXIT, type ExitCode } from '#core/errors/exit-codes.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { sayWould } from '#core/node/command-line/say-would.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { systemTimeZone } from '#core/node/time-zone.ts';
import { pad, printable } from '#core/terminal/table.ts';
import { SECOND } from '#core/time/time.ts';
import { RELEASE_BYTES_MAX, SERVER_SILENCE_MS_MAX, UPDATE_MS_MAX } from './public/limits.ts';
import { ARCHIVE_NAME } from './public/manifest.ts';
import type { Planned, Source, UpdateStatus } from './public/schemas.ts';
import { checkArchive } from './rollout/archive.ts';
import { describeChannel } from './rollout/describe.ts';

type Exit = Promise<ExitCode | undefined>;
type Send = (asking: { readonly dryRun: boolean; readonly reason: string | undefined }) => Promise<Planned>;

const POLL_MS = 2 * SECOND;
const UPLOADED = RELEASES_PREFIX + ARCHIVE_NAME;
const UPLOADED_BESIDE = UPLOADED.replace('.tar', '-2.tar');

export async function showStatus(invocation: Invocation, context: VerbContext): Exit {
  print(await clientFor(invocation).call('update.status', {}, { signal: context.signal }), context);
  return EXIT.ok;
}

export async function startRollout(invocation: Invocation, context: VerbContext): Exit {
  const { output, signal } = context;
  const client = clientFor(invocation);
  const patiently = { signal, timeoutMs: 0 };
  const { upload, ...given } = sourceOf(invocation.argument(0));
  if (upload !== undefined) {
    await client.checkRole('update.start', signal);
    await checkArchive(createReadStream(upload), upload);
    if (invocation.flag('dryRun')) return sayWould(context, `store ${upload} in the mesh, verify it and install it`);
  }
  const source = upload === undefined ? given.source : await store(client, upload, context);
  const plan = await client.call('update.start', { source, dryRun: true }, patiently);
  if (plan.nodes.length === 0 && !invocation.flag('dryRun')) {
    output.note(`All nodes already run roboNet ${plan.version}.`);
    return showStatus(invocation, context);
  }
  const send: Send = async (asking) =>
    asking.dryRun ? plan : client.call('update.start', { source, build: plan.build, ...asking }, patiently);
  if (!(await request(invocation, context, send))) return EXIT.ok;
  output.note('The mesh goes on after Ctrl-C. `robonet update cancel` stops it.');
  const status = await waitForRollout(client, context);
  print(status, context);
  if (status.rollout?.state === 'incomplete') return EXIT.partlyFailed;
  return status.rollout?.state === 'done' ? EXIT.ok : EXIT.failed;
}

export async function cancelRollout(invocation: Invocation, context: VerbContext): Exit {
  const send: Send = (asking) => clientFor(invocation).call('update.cancel', asking);
  return (await request(invocation, context, send)) ? showStatus(invocation, context) : EXIT.ok;
}

export async function followReleases(invocation: Invocation, context: VerbContext): Exit {
  const input = {
    isOff: invocation.flag('off'),
    url: invocation.argument(0),
    cron: invocation.flag('reportOnly') ? null : invocation.text('cron'),
    timezone: systemTimeZone(),
  };
  const send: Send = (asking) => clientFor(invocation).call('update.follow', { ...input, ...asking });
  if (!(await request(invocation, context, send))) return EXIT.ok;
  const status = await waitForCheck(clientFor(invocation), context);
  print(status, context);
  if (isCheckPending(status)) {
    context.output.complain(
      'The schedule is saved, but its address has not been checked yet. See `robonet update status`.',
    );
    return EXIT.partlyFailed;
  }
  if (status.check?.error == null) return EXIT.ok;
  context.output.complain('The schedule is saved, but its address gave no release. Check the address.');
  return EXIT.partlyFailed;
}

function isCheckPending({ channel, check }: UpdateStatus): boolean {
  return channel !== null && check === null;
}

async function waitForCheck(client: AgentClient, { signal }: VerbContext): Promise<UpdateStatus> {
  const deadline = systemClock.mono() + 2 * SERVER_SILENCE_MS_MAX;
  for (;;) {
    const status = await client.call('update.status', {}, { signal });
    if (!isCheckPending(status) || systemClock.mono() > deadline) return status;
    await systemClock.sleep(POLL_MS, { signal });
  }
}

function sourceOf(word: string | undefined): { readonly source?: Source; readonly upload?: string } {
  if (word === undefined) return {};
  if (word.includes('://')) return { source: { url: word } };
  const local = statSync(word, { throwIfNoEntry: false });
  if (local?.isFile() === true && local.size <= RELEASE_BYTES_MAX) return { upload: word };
  if (local === undefined && word.startsWith(RELEASES_PREFIX)) return { source: { file: word } };
  throw new Fault('RN-CLI-001', `${word} is neither an address nor a release's archive`, {
    next: `Give an address that begins with https:// or http://, or the file ${ARCHIVE_NAME}.`,
  });
}

/** The upload may yet be refused or declined, so it must not replace the file that a late node still needs. */
async function store(client: AgentClient, path: string, { output, signal }: VerbContext): Promise<Source> {
  const { rollout } = await client.call('update.status', {}, { signal });
  const isInUse = rollout !== null && 'file' in rollout.source && rollout.source.file === UPLOADED;
  const name = isInUse ? UPLOADED_BESIDE : UPLOADED;
  output.note(`Storing it as ${name} …`);
  await client.call('objects.put', { name, acceptRisk: true }, { signal, timeoutMs: 0, body: createReadStream(path) });
  return { file: name };
}

/** False after a dry run. */
async function request(invocation: Invocation, context: VerbContext, send: Send): Promise<boolean> {
  const reason = invocation.text('reason');
  const what = printable((await send({ dryRun: true, reason })).description);
  if (invocation.flag('dryRun')) {
    sayWould(context, what);
    return false;
  }
  context.output.note(`About to ${what}.`);
  if (!invocation.flag('yes')) await confirm(context.signal);
  await approved(clientFor(invocation), { ...(await send({ dryRun: false, reason })), value: null }, context);
  return true;
}

async function waitForRollout(client: AgentClient, { output, signal }: VerbContext): Promise<UpdateStatus> {
  const told = new Set<string>();
  for (let answeredAt = systemClock.mono(); ;) {
    await systemClock.sleep(POLL_MS, { signal });
    try {
      const status = await client.call('update.status', {}, { signal });
      if (status.rollout?.state !== 'running') return status;
      answeredAt = systemClock.mono();
      for (const { name, detail } of status.nodes.filter((node) => node.detail !== '')) {
        const line = printable(`${name}: ${detail}`);
        if (!told.has(line)) output.note(line);
        told.add(line);
      }
    } catch (error) {
      const mayBeRestarting = isFault(error) && systemClock.mono() - answeredAt < UPDATE_MS_MAX;
      if (!mayBeRestarting || signal.aborted) throw error;
    }
  }
}

function print(status: UpdateStatus, { output }: VerbContext): void {
  const { channel, check, rollout, cancelled, nodes } = status;
  const width = Math.max(...nodes.map(({ name }) => name.length)) + 2;
  const lines = [
    channel === null ? 'The mesh does not look for new releases.' : `The mesh will ${describeChannel(channel)}.`,
    ...(check === null ? [] : [`Last check: ${check.error ?? `the newest release is ${check.version ?? ''}`}.`]),
    ...(rollout === null ? [] : [`The update to ${rollout.version} is ${rollout.state}.`]),
    ...(cancelled === null ? [] : [`The update to ${cancelled} was cancelled, and no schedule repeats it.`]),
    '',
    ...nodes.map(({ name, version, state, detail }) =>
      `${pad(name, width)}${version ?? 'unknown'}  ${rollout === null ? '' : state}  ${detail}`.trimEnd(),
    ),
  ];
  output.document('update-status', status);
  output.line(...lines.map((line) => printable(line)));
}
