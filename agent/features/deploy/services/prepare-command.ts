/** `node prepare`: gives a node what the existing services need, with one approval. */
import { clientFor } from '#agent/cli/connection.ts';
import { runOperation } from '#agent/features/cluster/approvals/public/run-operation.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { sayWould } from '#core/node/command-line/say-would.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';

/** The input of an operation has at most 2 KB, and a secret's name 63 characters. */
const SECRETS_PER_REQUEST = 26;

export async function prepareNode(invocation: Invocation, context: VerbContext): Promise<undefined> {
  const { output, signal } = context;
  const query = { node: invocation.argument(0) ?? '', appsOnly: invocation.flag('appsOnly') };
  const needs = await clientFor(invocation).call('services.node-needs', query, { signal });
  const { node, name } = needs;
  const unreadable = needs.secrets.find(({ from }) => from === null);
  if (unreadable !== undefined)
    throw new Fault('RN-MESH-023', `no verified node that can read the secret ${unreadable.name} is online`, {
      next: 'Start one, or set the secret again.',
    });
  const requests = Math.max(Number(needs.packages), Math.ceil(needs.secrets.length / SECRETS_PER_REQUEST));
  for (let index = 0; index < requests; index += 1) {
    const batch = needs.secrets.slice(index * SECRETS_PER_REQUEST, (index + 1) * SECRETS_PER_REQUEST);
    const secrets = batch.map((secret) => secret.name);
    const packages = needs.packages && index === 0;
    const steps = [
      ...(packages ? [`install Podman and btrfs-progs on ${name}`] : []),
      ...(secrets.length > 0 ? [`let ${name} read ${secrets.join(', ')}`] : []),
    ];
    const nodes = [...(packages ? [node] : []), ...new Set(batch.flatMap(({ from }) => from ?? []))];
    const input = { node, name, packages, secrets };
    await runOperation(invocation, context, {
      name: 'services.prepare-node',
      input,
      nodes,
      what: steps.join(', and '),
    });
  }
  if (invocation.flag('dryRun')) return requests === 0 ? sayWould(context, 'change nothing') : undefined;
  output.document('node-prepared', needs);
  output.line(
    printable(
      requests === 0
        ? `Nothing to add on ${name}.`
        : `${name} is prepared. Images and copies of volumes follow by themselves.`,
    ),
  );
  output.note('`robonet status` shows which failures each service survives.');
  return undefined;
}
