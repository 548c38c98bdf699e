/** `robonet app install`. */
import { parseDocument } from 'yaml';
import { LINEAR_TIME } from '#core/node/user-files/yaml-source.ts';
import { clientFor } from '#agent/cli/connection.ts';
import { APP_LAYOUT, type Layout, runDeployment } from '#agent/features/deploy/services/public/deploy.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { printTable } from './catalog-command.ts';
import { errors } from './errors.ts';

export async function installApp(invocation: Invocation, context: VerbContext): Promise<number | undefined> {
  const { output, signal } = context;
  const client = clientFor(invocation);
  const { timeZone } = Intl.DateTimeFormat().resolvedOptions();
  const values = Object.fromEntries(invocation.texts('set').map((text) => assignmentOf(text, context)));
  const app = await client.call('catalog.show', { app: invocation.argument(0) ?? '', timeZone }, { signal });
  const name = invocation.text('name') ?? app.name;
  if ((await client.call('services.list', {}, { signal })).some((each) => each.name === name))
    throw new Fault(errors.catalogAppNotFound, `${name} is already installed`, {
      next: 'Choose another name with --name.',
    });
  const {
    compose,
    env,
    warnings,
    generated = {},
  } = await client.call('catalog.render', { app: app.id, name, timeZone, values }, { signal });
  if (app.notes !== '')
    output.note('The catalogue says:', ...app.notes.split('\n').map((line) => `  ${printable(line)}`));
  const passwords = Object.keys(generated).join(', ');
  if (passwords !== '')
    output.note(`Generated: ${passwords}. \`robonet app export ${name} FOLDER\` writes them to a .env file.`);
  const target = {
    kind: 'compose',
    source: { files: { 'compose.yaml': placed(compose, invocation.text('on')), ...(env !== '' && { '.env': env }) } },
  } as const;
  const found = await client.call('services.check', { name, target }, { signal });
  for (const warning of [...warnings, ...found.warnings.map(({ text }) => text)]) output.complain(printable(warning));
  const dryRun: Layout['dryRun'] = (plan, request) => {
    printTable(
      context,
      ['VARIABLE', 'DEFAULT', 'ABOUT'],
      app.variables.map((each) => [each.name, each.name in generated ? '(generated)' : each.default, each.description]),
    );
    return APP_LAYOUT.dryRun(plan, request, context);
  };
  return runDeployment({ name, target, ifRevision: 0 }, invocation, context, { layout: { ...APP_LAYOUT, dryRun } });
}

function placed(compose: string, node: string | undefined): string {
  if (node === undefined) return compose;
  const document = parseDocument(compose, LINEAR_TIME);
  document.setIn(['x-robonet', 'on'], [node]);
  return String(document);
}

function assignmentOf(text: string, { env }: VerbContext): readonly [string, string] {
  const [, name = text, value = env[text]] = /^([^=]+)=(.*)$/s.exec(text) ?? [];
  if (value !== undefined) return [name, value];
  throw new Fault(ERROR_CODE.invalidCommandLine, `--set ${name} has no value`, {
    next: `Write --set ${name}=VALUE, or export ${name}.`,
  });
}
