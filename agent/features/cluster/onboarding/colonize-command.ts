/** `robonet colonize`: the role in which a node adopts new machines. */
import { applianceFacts, findProvision, lastReports, tryOptions } from './colonize/appliance.ts';
import { planOff, planOn } from './colonize/plan.ts';
import { colonizes } from '#agent/platform/peers/colonize-skill.ts';
import { requireRoot } from '#agent/service/service.ts';
import { localClient } from '#agent/cli/connection.ts';
import { changed } from './service-command.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';

const HERE = {
  on: 'on',
  off: 'off; see `robonet colonize on --help`',
  failing: 'enabled, but its service is not running',
} as const;

export async function showRole(invocation: Invocation, { output, signal }: VerbContext): Promise<undefined> {
  const status = await localClient(invocation).call('status', {}, { signal });
  const nodes = status.nodes.filter((node) => node.liveness === 'up' && colonizes(node)).map(({ name }) => name);
  const facts = applianceFacts();
  const here = facts.isActive ? 'on' : facts.isEnabled ? 'failing' : 'off';
  const options = /^OPTIONS=("?)(.*)\1$/m.exec(facts.options ?? '')?.[2] ?? null;
  const reports = here === 'off' ? [] : lastReports();
  output.document('colonize', { nodes, here, options, reports });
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

export async function switchOn(invocation: Invocation, context: VerbContext): Promise<undefined> {
  const { output, signal } = context;
  const executable = findProvision();
  const words = invocation.arguments;
  const steps = planOn(applianceFacts(), executable, words);
  if (steps.length > 0 && !invocation.flag('dryRun')) {
    requireRoot();
    const { state, self } = await localClient(invocation).call('status', {}, { signal });
    if (state === 'member' && !self.voter && !words.some((word) => word.startsWith('--via')))
      output.note(
        'this node is not a voter: it can invite machines once the mesh trusts it; until then, add --via VOTER',
      );
    output.note('checking the options with a LAN scan that changes nothing');
    await tryOptions(executable, words, signal);
  }
  if (await changed(steps, invocation, context, 'colonize on', 'this node already has the role with these options'))
    output.line('This node now has the colonize role. Run `sudo robonet colonize` to see its activity.');
  return undefined;
}

export async function switchOff(invocation: Invocation, context: VerbContext): Promise<undefined> {
  if (await changed(planOff(applianceFacts()), invocation, context, 'colonize off', 'this node does not have the role'))
    context.output.line('This node no longer provisions new machines.');
  return undefined;
}
