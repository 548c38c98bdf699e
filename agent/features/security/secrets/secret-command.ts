import { clientFor } from '#agent/cli/connection.ts';
import { approved } from '#agent/features/cluster/approvals/public/approval.ts';
import { runLocalChange } from '#agent/features/cluster/changes/public/terminal.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { formatRelative } from '#core/terminal/duration.ts';
import { printable } from '#core/terminal/table.ts';
import { findSecret } from './changes.ts';
import type { SecretView } from './contract.ts';
import { seal } from '#agent/lib/secrets/envelope.ts';
import { appOfSecret, howToReplace } from './public/app-secrets.ts';
import { readValue } from '#agent/lib/secrets/read-value.ts';

export async function set(invocation: Invocation, context: VerbContext): Promise<number> {
  const { signal } = context;
  if (invocation.arguments.length > 1)
    throw new Fault(ERROR_CODE.invalidCommandLine, 'the value of a secret cannot be an argument', {
      next: 'Remove it from your shell history. Type it at the prompt, pipe it, or use --file.',
    });
  const client = clientFor(invocation);
  const name = invocation.argument(0) ?? '';
  if (appOfSecret(name) !== undefined)
    throw new Fault(
      ERROR_CODE.invalidCommandLine,
      `${name} holds all private values of an app, which could not start with one value`,
      {
        next: `Instead, ${howToReplace(name)}.`,
      },
    );
  const readers = await client.call(
    'secrets.readers',
    { name, nodes: invocation.texts('on'), all: invocation.flag('all') },
    { signal },
  );
  const envelope = seal(name, await readValue(invocation.text('file'), signal), readers);
  const steps = [`store the secret ${name} for ${readers.map((reader) => reader.name).join(', ')}`];
  const stored = (await client.call('secrets.list', {}, { signal })).find((secret) => secret.name === name);
  const warnings = stored === undefined ? [] : replacementWarnings(stored, readers);
  const run = async (): Promise<undefined> => {
    await approved(client, { ...(await client.call('secrets.set', { name, envelope })), value: null }, context);
    return printStored(await findSecret(client, name), context);
  };
  return runLocalChange({ plan: { steps, warnings }, run }, invocation, context);
}

/** The new readers replace the old ones, which is easily mistaken for adding one. */
function replacementWarnings(
  { name, nodes, dependants }: SecretView,
  readers: readonly { readonly name: string }[],
): readonly string[] {
  const dropped = nodes.filter((node) => !readers.some((reader) => reader.name === node));
  const losses = dropped.map((node) => {
    const users = dependants.filter((dependant) => dependant.endsWith(` on ${node}`));
    const effect = users.length === 0 ? '' : ` It was used by ${users.join(', ')}, which cannot get it any more.`;
    return `${node} will no longer be able to read ${name}.${effect} To keep that node, add --on ${node}.`;
  });
  return [`This replaces the present value of ${name}.`, ...losses];
}

function printStored(secret: SecretView, { output }: VerbContext): undefined {
  output.document('secret-set', { secret });
  output.line(`Stored ${secret.name} for ${secret.nodes.join(', ')}.`);
  const live = secret.dependants.filter((dependant) => /^(?:name|alerts|images|colonize) /.test(dependant));
  const started = secret.dependants.filter((dependant) => !live.includes(dependant));
  if (live.length > 0) output.line(printable(`These use the new value from now on: ${live.join(', ')}.`));
  if (started.length > 0) output.line(printable(`These get the new value at their next start: ${started.join(', ')}.`));
  return undefined;
}

export async function list(invocation: Invocation, { output, signal }: VerbContext): Promise<undefined> {
  const secrets = await clientFor(invocation).call('secrets.list', {}, { signal });
  output.document('secrets', { secrets });
  const rows = secrets.map(({ name, setAt, nodes, sharedWith = [], dependants }) => [
    name,
    formatRelative(setAt, systemClock.wall()),
    [...nodes, ...sharedWith].join(', '),
    printable(dependants.join(', ')) || '-',
  ]);
  if (rows.length === 0) output.line('No secrets. Store one with `robonet secret set NAME --on NODE`.');
  else output.table(['NAME', 'SET', 'NODES', 'USED BY'], rows);
  return undefined;
}
