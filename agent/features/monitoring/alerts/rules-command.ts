/** `robonet alerts rules`, `apply`, `restore`, `adopt` and `test`. */
import { clientFor } from '#agent/cli/connection.ts';
import { runChange, type TerminalOptions } from '#agent/features/cluster/changes/public/terminal.ts';
import type { Api, OutputOf } from '#agent/platform/contract/contract.ts';
import { EXIT, type ExitCode } from '#core/errors/exit-codes.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { Output } from '#core/node/command-line/output.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { readTextFile } from '#core/node/read-text-file.ts';
import { formatDuration } from '#core/terminal/duration.ts';
import { printable, renderTable } from '#core/terminal/table.ts';
import { errors } from './errors.ts';
import { ALERT_LIMITS as LIMITS } from './limits.ts';
import { sendTest, settingsIn } from './client-actions.ts';
import { adoptRules, applyRules, restoreRules } from './public/changes.ts';
import { conditionText } from './rules.ts';

type Rules = OutputOf<Api['alerts.rules']>;

const SHOWING_RULES: TerminalOptions<OutputOf<Api['alerts.apply']>, Rules> = {
  document: 'alert-rules',
  printPlan: ({ resolved }, { output }) => print(resolved, output),
  print: ({ result }, { output }) => result && print(result, output),
};

export async function showRules(invocation: Invocation, { output, signal }: VerbContext): Promise<undefined> {
  const client = clientFor(invocation);
  if (!invocation.flag('source')) {
    const rules = await client.call('alerts.rules', {}, { signal });
    output.document('alert-rules', rules);
    return print(rules, output);
  }
  const { source } = await client.call('alerts.source', {}, { signal });
  output.document('alert-source', { source });
  output.line(
    ...source
      .trimEnd()
      .split(/\r?\n/)
      .map((line) => line.split('\t').map(printable).join('\t')),
  );
  return undefined;
}

export async function applyFile(invocation: Invocation, context: VerbContext): Promise<ExitCode> {
  const path = invocation.argument(0) ?? '';
  const file = readTextFile(path, LIMITS.fileBytesMax);
  if (file.kind === 'problem') throw new Fault(errors.alertRulesRefused, `cannot read ${path}: ${file.why}`);
  const settings = await settingsIn(clientFor(invocation), path, file.text);
  return runChange(applyRules, { settings }, invocation, context, SHOWING_RULES);
}

export function takeOver(how: 'adopt' | 'restore', invocation: Invocation, context: VerbContext): Promise<ExitCode> {
  return runChange(how === 'adopt' ? adoptRules : restoreRules, {}, invocation, context, SHOWING_RULES);
}

export async function testReceivers(invocation: Invocation, { output, signal }: VerbContext): Promise<ExitCode> {
  const { id, receivers, pending } = await sendTest(clientFor(invocation), { signal });
  output.document('alert-test', { id, receivers, pending });
  if (receivers.length === 0)
    output.line('There is no receiver, or all alerts are silenced. See `robonet alerts apply --help`.');
  else
    output.line(`Delivered to ${String(receivers.length - pending.length)} of ${String(receivers.length)} receivers.`);
  output.line(
    ...pending.map(({ receiver, error }) => printable(`${receiver}: ${error ?? 'no answer yet'}; it will be retried`)),
  );
  return receivers.length > 0 && pending.length === 0 ? EXIT.ok : EXIT.failed;
}

function print(inEffect: Rules, output: Output): undefined {
  const rows = inEffect.rules.map((rule) => [
    printable(rule.name),
    conditionText(rule),
    formatDuration(rule.forMs),
    rule.severity,
    rule.on === undefined ? 'all' : String(rule.on.length),
  ]);
  const columns = ['RULE', 'WHEN', 'FOR', 'SEVERITY', 'NODES'];
  output.line(...renderTable(columns, rows, output.palette.dim), '');
  output.line(
    `Receivers: ${printable(inEffect.receivers.join(', ')) || 'none'}. Alerts repeat every ${formatDuration(inEffect.repeatMs)}.`,
  );
  if (inEffect.heartbeat !== undefined)
    output.line(`Heartbeat: ${printable(inEffect.heartbeat)}, every ${formatDuration(LIMITS.heartbeatMs)}.`);
  if (inEffect.suspended !== undefined)
    output.line(printable(`Nothing is sent: ${inEffect.suspended}. Take them over with \`robonet alerts adopt\`.`));
  for (const name of output.json ? [] : (inEffect.unsetSecrets ?? []))
    output.complain(
      printable(
        `warning: the secret ${name} is not set, so its receivers get no alerts. Run \`robonet secret set ${name} --on NODE\` for the voters.`,
      ),
    );
  return undefined;
}
