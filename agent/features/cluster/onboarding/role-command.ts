/** The colonize role that moves between nodes, as `robonet colonize` sets and shows it. */
import { createReadStream, existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { AgentClient } from '#agent/api/client.ts';
import { clientFor } from '#agent/cli/connection.ts';
import { approved } from '#agent/features/cluster/approvals/public/approval.ts';
import { runLocalChange } from '#agent/features/cluster/changes/public/terminal.ts';
import type { ShownPlan } from '#agent/features/cluster/changes/public/wording.ts';
import { selfCommand } from '#agent/platform/host/self-command.ts';
import { findMember, membersOf } from '#agent/platform/peers/selection.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { MINUTE, SECOND } from '#core/time/time.ts';
import { parsePassword } from '#core/node/user-files/password.ts';
import { readValue } from '#agent/lib/secrets/read-value.ts';
import { DEFAULT_USER, sealPassword } from './colonize/changes.ts';
import { exportAgents, tryOptions } from './colonize/appliance.ts';
import { ARCHITECTURES, REPLACE_KEY, ROLE_REQUEST, type RoleView } from './public/assignment.ts';
import {
  ASK_PASSWORD,
  droppedOptions,
  isOnlyPassword,
  optionsAfter,
  recipientLines,
  takePassword,
  userOf,
  withDefaults,
} from './colonize/options.ts';
import { netbootSteps } from './public/pcs.ts';

const START_MS_MAX = 3 * MINUTE;

/** Returns the mesh's colonize role. Returns null if the role is off, or if no agent runs here. */
export async function readRole(client: AgentClient, signal: AbortSignal): Promise<RoleView | null> {
  return client.call('onboarding.role', {}, { signal }).catch((error: unknown) => {
    if (isFault(error, ERROR_CODE.agentNotRunning)) return null;
    throw error;
  });
}

export const wantsNetboot = (invocation: Invocation): boolean =>
  invocation.flag('netboot') || invocation.flag('installEmpty') || invocation.text('release') !== undefined;

function netbootLines({ netboot, netbootObstacle }: RoleView): readonly string[] {
  if (netboot === undefined) return [];
  if (netbootObstacle !== null) return [`Network boots are not answered yet: ${netbootObstacle}.`];
  return [
    `It answers network boots${netboot.installsEmpty ? ', and installs empty PCs unasked' : ''}. \`robonet requests\` lists the PCs.`,
  ];
}

/**
 * Returns the role with the cards' key line in place of its public key, if the caller is an admin, and the lines that
 * describe it.
 */
export async function describeRole(
  client: AgentClient,
  role: RoleView,
  signal: AbortSignal,
): Promise<{ readonly role: RoleView; readonly lines: readonly string[] }> {
  const { holder, standbys, options, architectures } = role;
  const missing = holder === null ? [] : ARCHITECTURES.filter((arch) => !architectures.includes(arch));
  const keyLine = await client.call('onboarding.key-line', {}, { signal }).then(
    ({ line }) => line,
    (error: unknown) => (isFault(error) ? error : Promise.reject(error)),
  );
  const lines = [
    `${holder ?? 'No node'} provisions new machines: provision --watch ${options.join(' ')}`,
    ...recipientLines(options),
    ...netbootLines(role),
    standbys.length === 0 ? 'No other voter is ready to take over yet.' : `Ready to take over: ${standbys.join(', ')}`,
    ...missing.map(
      (arch) =>
        `It has no agent for ${arch}. To add one, run \`robonet colonize on --on ${holder ?? ''}\` on a computer with provision.`,
    ),
    '',
    ...(typeof keyLine === 'string'
      ? [
          `In Raspberry Pi Imager, create the user ${userOf(options) ?? 'root'}, and enable SSH with your own key and with this whole line.`,
          'Keep the line secret: a machine that has it becomes a confirmed node.',
          keyLine,
        ]
      : [`The key line for new cards is not shown: ${keyLine.message}. ${keyLine.next}`]),
  ];
  return {
    role: typeof keyLine === 'string' ? { ...role, publicKey: keyLine } : role,
    lines: lines.map((line) => printable(line)),
  };
}

export async function assignRole(invocation: Invocation, context: VerbContext): Promise<number> {
  const { output, signal } = context;
  const client = clientFor(invocation);
  const status = await client.call('status', {}, { signal });
  const before = await readRole(client, signal);
  const newKey = invocation.flag('newKey');
  // A new key or a new password changes nothing else.
  const kept = newKey || isOnlyPassword(invocation.arguments) ? before : null;
  const node = findMember(membersOf(status), invocation.text('on') ?? kept?.node ?? status.self.aid);
  const earlier = before?.options ?? [];
  const release = invocation.text('release') ?? before?.netboot?.release;
  const netboot = wantsNetboot(invocation)
    ? { release, installsEmpty: invocation.flag('installEmpty') }
    : kept?.netboot;
  if (before?.netboot && !netboot) output.note('Without --netboot, network boots are no longer answered.');
  const given = optionsAfter(earlier, invocation.arguments);
  const words = withDefaults(given.length === 0 && !netboot ? ['--user', DEFAULT_USER] : given, !netboot);
  const password = given === earlier ? undefined : takePassword(words);
  const options = password?.options ?? words;
  output.note(...recipientLines(options).map(printable));
  const dropped = droppedOptions(earlier, options).join(' ');
  if (dropped !== '') output.note(printable(`These earlier options no longer apply: ${dropped}`));
  const what = [
    `give ${node.name} the colonize role: provision --watch ${options.join(' ')}`,
    ...(newKey ? [REPLACE_KEY] : []),
    ...(netboot ? netbootSteps({ ...netboot, release: release ?? 'the address of your updates' }) : []),
  ].join('; ');
  const plan = async (): Promise<ShownPlan> => ({
    steps: [what],
    approval: await client.call('approvals.preview', ROLE_REQUEST, { signal }),
  });
  const run = async (): Promise<undefined> => {
    await client.checkRole('onboarding.set-role', signal);
    output.note('checking the options with a LAN scan that changes nothing');
    await tryOptions(selfCommand(), options, signal, { ...invocation.env, ROBONET_PROGRAM: 'provision' });
    const sudoPassword = password && (await sealPassword(client, node, await readPassword(password.file, signal)));
    await uploadAgents(client, status.self.capabilities?.arch, context);
    const { request } = await client.call(
      'onboarding.set-role',
      {
        role: {
          node: node.aid,
          options,
          ...(netboot && { netboot }),
          ...(newKey && { newKey }),
          ...(sudoPassword && { sudoPassword }),
        },
      },
      { signal },
    );
    await approved(client, { request, value: null }, context);
    output.note(printable(`waiting for ${node.name} to prepare its agents`));
    const running = await started(client, node.self || node.liveness === 'up' ? node.name : undefined, signal);
    const { role, lines } = await describeRole(client, running, signal);
    output.document('service', { action: 'colonize on', steps: [what], changed: true, role });
    output.line(...lines);
    if (recipientLines(options).length === 0)
      output.note(`If sudo asks for a password, as on a card from Raspberry Pi Imager, add ${ASK_PASSWORD}.`);
    if (options.includes('--verify') && options.includes('--accept-new'))
      output.note('--verify has no effect here. A card is confirmed if it has the whole key line.');
    if (!options.some((word) => word.startsWith('--policy')))
      output.note('Without --policy, new machines with SSH are only reported.');
    return undefined;
  };
  return runLocalChange({ method: 'onboarding.set-role', plan, run }, invocation, context);
}

async function readPassword(file: string, signal: AbortSignal): Promise<string> {
  const parsed = parsePassword(await readValue(file === '-' ? undefined : file, signal, 'sudo password'));
  if (parsed.kind === 'problem') throw new Fault(ERROR_CODE.credentialFileUnusable, `${file} ${parsed.why}`);
  return parsed.password;
}

/**
 * Sends this computer's agent executables to the node, except that of the node's own architecture, which it already
 * has.
 */
async function uploadAgents(
  client: AgentClient,
  own: string | undefined,
  { output, signal }: VerbContext,
): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'robonet-agents-'));
  try {
    exportAgents(folder);
    for (const arch of ARCHITECTURES) {
      const path = join(folder, `robonet-linux-${arch}.gz`);
      if (arch === own || !existsSync(path)) continue;
      output.note(`sending the agent for ${arch}`);
      await client.call('onboarding.add-agent', { arch }, { body: createReadStream(path), signal, timeoutMs: 0 });
    }
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

async function started(client: AgentClient, node: string | undefined, signal: AbortSignal): Promise<RoleView> {
  const deadline = systemClock.mono() + START_MS_MAX;
  while (systemClock.mono() < deadline) {
    const role = await client.call('onboarding.role', {}, { signal });
    if (role?.holder != null && role.holder === (node ?? role.holder)) return role;
    await systemClock.sleep(SECOND, { signal });
  }
  throw new Fault(ERROR_CODE.colonizeRoleRefused, `${node ?? 'the node'} has not taken the role`, {
    effect: 'The role is approved, and the nodes keep trying.',
    next: 'Run `robonet status` and `robonet colonize`.',
  });
}
