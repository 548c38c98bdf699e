/** `robonet plugin install`, `upgrade`, `rollback` and `resume`. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import type { AgentClient } from '#agent/api/client.ts';
import { clientFor } from '#agent/cli/connection.ts';
import { approved } from '#agent/features/cluster/approvals/public/approval.ts';
import { confirmPlan } from '#agent/features/cluster/changes/public/terminal-plan.ts';
import { runChange, runLocalChange } from '#agent/features/cluster/changes/public/terminal.ts';
import type { Change } from '#agent/platform/changes/change.ts';
import { membersOf } from '#agent/platform/peers/selection.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { assert } from '#core/errors/assert.ts';
import { EXIT, type ExitCode } from '#core/errors/exit-codes.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable, renderPairs } from '#core/terminal/table.ts';
import { SECOND } from '#core/time/time.ts';
import type { Plan, PluginView, Release } from '../model/schemas.ts';
import { describeSigner } from '../model/describe.ts';
import { errors } from '../model/errors.ts';
import { PLUGIN_LIMITS as LIMITS } from '../model/limits.ts';
import { listPermissions, MANIFEST_FILE, pluginName } from '../model/manifest.ts';
import { prohibitionOf } from '../model/placement.ts';
import { encodePackage, type Package, packageOf, readFiles } from '../package/package.ts';
import { describeTier } from '../model/tiers.ts';
import { resumePlugin, rollBackPlugin } from '../public/changes.ts';
import { withSignature } from './author-command.ts';
import { viewOf } from './show-command.ts';

const POLL_MS = 100;
const QUIET_MS = 3 * SECOND;
const WAIT_MS_MAX = LIMITS.fetchMsMax + LIMITS.startMsMax;

export async function installPlugin(invocation: Invocation, context: VerbContext): Promise<number | undefined> {
  const source = invocation.argument(0) ?? '';
  const isName = pluginName.safeParse(source).success && !existsSync(join(source, MANIFEST_FILE));
  const found = isName ? source : packageOf(readFiles(source));
  const signed = typeof found !== 'string' && invocation.flag('sign') ? await withSignature(found, context) : found;
  const status = invocation.flag('all')
    ? await clientFor(invocation).call('status', {}, { signal: context.signal })
    : undefined;
  if (status === undefined) return install(signed, invocation.texts('on'), invocation, context);
  const eligible = membersOf(status).flatMap((node) => {
    const why = prohibitionOf(node);
    if (why !== undefined) context.output.note(printable(`Skipped: ${node.name} ${why}`));
    return why === undefined ? [node.aid] : [];
  });
  return install(signed, eligible, invocation, context);
}

/** Installs a plugin on nodes and waits until it runs. `source` is a package, or the name of an installed plugin. */
export function install(
  source: Package | string,
  on: readonly string[],
  invocation: Invocation,
  context: VerbContext,
): Promise<number> {
  const { output, signal } = context;
  const client = clientFor(invocation);
  const options = { signal, timeoutMs: WAIT_MS_MAX };
  const stage = async (input: { readonly dryRun: boolean }): Promise<Plan> => {
    const staged = await (typeof source === 'string'
      ? client.call('plugins.stage', { ...input, name: source, on }, options)
      : client.call('plugins.stage', { ...input, on }, { ...options, body: Readable.from([encodePackage(source)]) }));
    output.note(...describePlan(staged));
    return staged;
  };
  const plan = async () => ({ steps: [stepOf(await stage({ dryRun: true }))] });
  const run = async (): Promise<number> => {
    const staged = await stage({ dryRun: false });
    if (staged.needsApproval)
      await confirmPlan({ steps: [stepOf(staged)] }, { client, asks: 'always' }, invocation, context);
    const change = {
      digest: staged.release.digest,
      on,
      ifRevision: staged.revision,
      reason: invocation.text('reason'),
    };
    await approved(client, { ...(await client.call('plugins.install', change, options)), value: null }, context);
    const view = await awaitNodes(client, staged.release, context, () => undoInstallation(client, staged));
    output.document('plugin', view);
    printNodes(view, context);
    return exitCodeOf(view);
  };
  return runLocalChange({ plan, run }, invocation, context);
}

function stepOf({ release: { manifest }, nodes, needsApproval }: Plan): string {
  return `install ${manifest.name} ${manifest.version} on ${nodes.join(', ')}${needsApproval ? ', after approval' : ''}`;
}

/**
 * Reverts an installation that did not start, by removing the plugin or rolling it back. Returns a sentence for the
 * user that states the result.
 */
async function undoInstallation(client: AgentClient, { release, installed }: Plan): Promise<string> {
  const { name } = release.manifest;
  if (installed?.digest === release.digest) return 'It stays installed.';
  if (installed === null) {
    await client.call('plugins.remove', { name, on: [] });
    return 'It was removed again.';
  }
  await client.call('plugins.rollback', { name });
  return `${name} stays at version ${installed.manifest.version}.`;
}

/**
 * Runs `plugin resume` or `plugin rollback`. Unlike the web page's buttons, the command waits until the plugin runs.
 */
export function changePlugin(
  verb: 'resume' | 'rollback',
  invocation: Invocation,
  context: VerbContext,
): Promise<number> {
  const change = verb === 'resume' ? resumePlugin : rollBackPlugin;
  const waiting: Change<{ name: string }, { name: string }, Release, PluginView> = {
    ...change,
    async run(resolved, runContext) {
      const { result: release } = await change.run(resolved, runContext);
      assert(release !== undefined, 'the method returns the release');
      const undo = (): Promise<string> => Promise.resolve('It stays installed.');
      return { message: '', result: await awaitNodes(clientFor(invocation), release, context, undo) };
    },
  };
  return runChange(waiting, { name: invocation.argument(0) ?? '' }, invocation, context, {
    document: 'plugin',
    print: ({ result }) => result && printNodes(result, context),
    exitCode: (outcome) => outcome?.result && exitCodeOf(outcome.result),
  });
}

function describePlan({ release, installed }: Plan): readonly string[] {
  const changed = (describe: (each: Release) => string): string =>
    installed === null || describe(installed) === describe(release)
      ? describe(release)
      : `${describe(installed)} -> ${describe(release)}`;
  const before = listPermissions((installed ?? release).manifest);
  const after = listPermissions(release.manifest);
  const permissions = [
    ...after.map((each) => (before.includes(each) ? each : `+ ${each} (new)`)),
    ...before.filter((each) => !after.includes(each)).map((each) => `- ${each} (dropped)`),
  ];
  const pairs: [string, string][] = [
    ['Plugin', `${release.manifest.name} ${changed(({ manifest }) => manifest.version)}`],
    ['Publisher', changed(describeSigner)],
    ['Tier', changed(({ manifest }) => describeTier(manifest.tier))],
    ...(permissions.length === 0 ? ['none'] : permissions).map((each, index): [string, string] => [
      index === 0 ? 'Permissions' : '',
      each,
    ]),
  ];
  return renderPairs(pairs).map(printable);
}

/**
 * Waits until every reachable node runs the release and calls can be routed to it. If a node fails to start it, calls
 * `undo` and throws an error that includes the sentence which `undo` returns.
 */
async function awaitNodes(
  client: AgentClient,
  release: Release,
  context: VerbContext,
  undo: () => Promise<string>,
): Promise<PluginView> {
  const { output, signal } = context;
  const { name, version } = release.manifest;
  const startedAt = systemClock.mono();
  for (let noteAt = QUIET_MS; ; await systemClock.sleep(POLL_MS, { signal })) {
    const view = await viewOf(client, name, signal);
    if (view.digest !== release.digest)
      throw new Fault(errors.invalidPlugin, `another command changed ${name}`, {
        next: `Run \`robonet plugin show ${name}\`.`,
      });
    const failed = view.nodes.find(({ state, isCurrent }) => isCurrent && state !== 'running' && state !== 'starting');
    if (failed !== undefined) {
      const text = printable(`${name} ${version} is not running on ${failed.node}: ${failed.detail ?? failed.state}`);
      if (failed.detail?.includes('exited with code') === true)
        for await (const line of client.stream(
          'plugins.logs',
          { name, on: [failed.node], lines: 10, follow: false },
          { signal },
        ))
          output.note(printable(line.text));
      throw new Fault(errors.pluginFailed, text, {
        effect: await undo(),
        next: 'Correct the cause, and try again.',
      });
    }
    const routable = await routableNodes(client, view, signal);
    const waiting = view.nodes.filter(
      ({ node, state, isCurrent }) =>
        state !== 'unreachable' && !(isCurrent && state === 'running' && routable.includes(node)),
    );
    const names = printable(waiting.map(({ node }) => node).join(', '));
    const waitedMs = systemClock.mono() - startedAt;
    if (waiting.length === 0) return view;
    if (waitedMs > WAIT_MS_MAX)
      throw new Fault(errors.pluginFailed, `${name} is not available on ${names} yet`, {
        effect: 'It stays installed.',
        next: 'Run `robonet status` there.',
      });
    if (waitedMs > noteAt) {
      output.note(`Waiting for ${names}.`);
      noteAt *= 4;
    }
  }
}

async function routableNodes(
  client: AgentClient,
  { manifest }: PluginView,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const wanted = [
    ...Object.keys(manifest.skills).map((name) => `skill=${name}`),
    ...Object.keys(manifest.queries).map((name) => `query=${name}`),
  ];
  const members = membersOf(await client.call('status', {}, { signal }));
  return members
    .filter(({ capabilities }) => wanted.every((each) => capabilities?.skills.includes(each) === true))
    .map(({ name }) => name);
}

function printNodes(view: PluginView, { output }: VerbContext): void {
  const { name, version } = view.manifest;
  const namesOf = (wanted: string): string =>
    printable(view.nodes.flatMap(({ node, state }) => (state === wanted ? node : [])).join(', '));
  if (namesOf('running') !== '') output.line(`${name} ${version} is running on ${namesOf('running')}.`);
  if (namesOf('unreachable') !== '')
    output.complain(`Offline: ${namesOf('unreachable')}. ${name} ${version} starts there when the node is back.`);
}

function exitCodeOf({ nodes }: PluginView): ExitCode {
  return nodes.some(({ state }) => state === 'unreachable') ? EXIT.tryAgain : EXIT.ok;
}
