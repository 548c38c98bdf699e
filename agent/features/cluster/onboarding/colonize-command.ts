/** `robonet colonize`: the role in which a node adopts new machines. */
import { applianceFacts, findProvision, lastReports, tryOptions } from './colonize/appliance.ts';
import { planOff, planOn } from './colonize/plan.ts';
import { recipientLines, takePassword } from './colonize/options.ts';
import { colonizes } from '#agent/platform/peers/colonize-skill.ts';
import { requireRoot } from '#agent/service/service.ts';
import { clientFor, localClient } from '#agent/cli/connection.ts';
import { runChange, runLocalChange } from '#agent/features/cluster/changes/public/terminal.ts';
import { endRole } from './colonize/changes.ts';
import { assignRole, describeRole, readRole, wantsNetboot } from './role-command.ts';
import { performSteps, servicePlan } from './service-command.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';

const HERE = {
  on: 'on',
  off: 'off; see `robonet colonize on --help`',
  failing: 'enabled, but its service is not running',
} as const;

export async function showRole(invocation: Invocation, { output, signal }: VerbContext): Promise<undefined> {
  const client = clientFor(invocation);
  const [status, role] = await Promise.all([client.call('status', {}, { signal }), readRole(client, signal)]);
  const nodes = status.nodes.filter((node) => node.liveness === 'up' && colonizes(node)).map(({ name }) => name);
  const facts = applianceFacts();
  const here = facts.isActive ? 'on' : facts.isEnabled ? 'failing' : 'off';
  const options = /^OPTIONS=("?)(.*)\1$/m.exec(facts.options ?? '')?.[2] ?? null;
  const reports = here === 'off' ? [] : lastReports();
  if (role !== null && here === 'off') {
    const described = await describeRole(client, role, signal);
    const isHere = role.holder === status.self.name;
    output.document('colonize', {
      nodes,
      here: isHere ? 'on' : 'off',
      options: role.options.join(' '),
      reports: role.reports,
      role: described.role,
    });
    output.line(...described.lines, '', ...role.reports.map((line) => printable(line)));
    return undefined;
  }
  output.document('colonize', { nodes, here, options, reports, ...(role && { role }) });
  const lines = [
    `nodes that provision new machines: ${nodes.join(', ') || 'none'}`,
    `this node: ${HERE[here]}`,
    ...(here === 'off' ? [] : [`command: provision --watch ${options ?? ''}`, '', ...reports]),
  ];
  output.line(...lines.map((line) => printable(line)));
  if (here !== 'off' && reports.length === 0 && process.getuid?.() !== 0)
    output.note('Its activity is in the system journal: run `sudo robonet colonize` to see it.');
  return undefined;
}

export async function switchOn(invocation: Invocation, context: VerbContext): Promise<number> {
  const { output } = context;
  const executable = findProvision();
  const isForMesh = invocation.text('on') !== undefined || (invocation.text('context') || 'local') !== 'local';
  const words = invocation.arguments;
  const needsSecret = takePassword(words)?.file === '-';
  if (executable === undefined || isForMesh || needsSecret || invocation.flag('newKey') || wantsNetboot(invocation))
    return assignRole(invocation, context);
  output.note(...recipientLines(words).map(printable));
  const steps = planOn(applianceFacts(), executable, words);
  const nothing = 'this node already has the role with these options';
  const run = async (): Promise<undefined> => {
    if (steps.length > 0) await checkService(executable, invocation, context);
    if (await performSteps({ action: 'colonize on', steps, nothing }, context))
      output.line(
        'This node now has the colonize role. Run `sudo robonet colonize` to see its activity.',
        "It uses root's SSH keys. For a role with its own key that moves if its node fails, add --on NODE.",
      );
    return undefined;
  };
  return runLocalChange({ plan: servicePlan(steps, nothing), run }, invocation, context);
}

async function checkService(
  executable: string,
  invocation: Invocation,
  { output, signal }: VerbContext,
): Promise<void> {
  const words = invocation.arguments;
  requireRoot();
  const { state, self } = await localClient(invocation).call('status', {}, { signal });
  if (state === 'member' && !self.voter && !words.some((word) => word.startsWith('--via')))
    output.note(
      'this node is not a voter: it can invite machines once the mesh trusts it; until then, add --via VOTER',
    );
  output.note('checking the options with a LAN scan that changes nothing');
  await tryOptions([executable], words, signal);
}

export async function switchOff(invocation: Invocation, context: VerbContext): Promise<number> {
  const steps = planOff(applianceFacts());
  const hasMeshRole = (await readRole(clientFor(invocation), context.signal)) !== null;
  if (hasMeshRole && steps.length === 0) return runChange(endRole, {}, invocation, context, { document: 'service' });
  if (hasMeshRole) context.output.note('The role of the mesh stays on; run this again to end it too.');
  const nothing = 'this node does not have the role';
  const run = async (): Promise<undefined> => {
    if (await performSteps({ action: 'colonize off', steps, nothing }, context))
      context.output.line('This node no longer provisions new machines.');
    return undefined;
  };
  return runLocalChange({ plan: servicePlan(steps, nothing), run }, invocation, context);
}
