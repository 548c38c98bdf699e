/** `robonet name`. */
import { clientFor } from '#agent/cli/connection.ts';
import { approved } from '#agent/features/cluster/approvals/public/approval.ts';
import { runChange, runLocalChange } from '#agent/features/cluster/changes/public/terminal.ts';
import { seal } from '#agent/lib/secrets/envelope.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { errors } from './errors.ts';
import { certificateSecret } from './public/publication.ts';
import { bareName } from './public/publish-options.ts';
import * as changes from './public/changes.ts';

const COLUMNS = ['NAME', 'SERVICE', 'NODE', 'LINKS'];
const nameOf = (invocation: Invocation): string => bareName(invocation.argument(0) ?? '');

export async function listNames(invocation: Invocation, { output, signal }: VerbContext): Promise<undefined> {
  const names = await clientFor(invocation).call('ingress.list', {}, { signal });
  output.document('name-list', { names });
  const rows = names.map(({ name, service, node, links }) =>
    [name, service ?? '-', node ?? '(none)', links.join(' ')].map((cell) => printable(cell)),
  );
  if (rows.length === 0) output.note('No names. Publish a service with `robonet service update NAME --publish`.');
  else output.table(COLUMNS, rows);
  for (const { name, problems } of names) for (const problem of problems) output.line(printable(`${name}: ${problem}`));
}

export function addName(invocation: Invocation, context: VerbContext): Promise<number> {
  const name = nameOf(invocation);
  const port = invocation.number('port');
  if (port === undefined)
    throw new Fault(ERROR_CODE.invalidCommandLine, `give the port: \`robonet name add ${name} --port PORT\``);
  const input = { name, port, on: invocation.texts('on'), allow: invocation.texts('allowFrom') };
  return runChange(changes.addName, input, invocation, context, { document: 'name-add' });
}

export function removeName(invocation: Invocation, context: VerbContext): Promise<number> {
  return runChange(changes.removeName, { name: nameOf(invocation) }, invocation, context, { document: 'name-remove' });
}

/**
 * Prints a name's certificate, creating it if needed. The key of a new certificate is created and encrypted on this
 * computer.
 */
export async function showCertificate(invocation: Invocation, context: VerbContext): Promise<number | undefined> {
  const { output, signal } = context;
  const client = clientFor(invocation);
  const name = nameOf(invocation);
  const view = (await client.call('ingress.list', {}, { signal })).find((each) => each.name === name);
  if (view === undefined) throw new Fault(errors.nameNotFound, printable(`nothing is published as ${name}.local`));
  const print = (certificate: string): undefined => {
    output.document('name-certificate', { name, certificate });
    output.line(...certificate.trimEnd().split('\n'));
  };
  const existing = invocation.flag('renew') ? null : await client.call('ingress.certificate', { name }, { signal });
  if (existing !== null) return print(existing);

  const secret = certificateSecret(name);
  const nodes = invocation.texts('on');
  const readers = await client.call('secrets.readers', { name: secret, nodes, all: nodes.length === 0 }, { signal });
  const run = async (): Promise<undefined> => {
    const { cert, key } = (await import('#agent/platform/http/certificate.ts')).constrainedAuthority(view.hosts);
    const { request } = await client.call('secrets.set', { name: secret, envelope: seal(secret, cert + key, readers) });
    await approved(client, { request, value: null }, context);
    output.note(
      `https://${name}.local will be on within seconds. Add this certificate to the trusted ones of each client.`,
    );
    return print(cert);
  };
  const steps = [`make a certificate for ${view.hosts.join(', ')}, and store it as the secret ${secret}`];
  return runLocalChange({ method: 'secrets.set', plan: { steps }, run }, invocation, context);
}
