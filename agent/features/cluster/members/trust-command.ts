/** `robonet trust`. */
import { writeFileSync } from 'node:fs';
import { clientFor } from '#agent/cli/connection.ts';
import { findNode } from '#agent/cli/find-node.ts';
import { trustWords } from '#agent/cli/node-text.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { EXIT, type ExitCode } from '#core/errors/exit-codes.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { formatTimestamp } from '#core/node/command-line/timestamp.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { formatDuration } from '#core/terminal/duration.ts';
import type { Palette } from '#core/node/command-line/palette.ts';
import { printable, renderTable } from '#core/terminal/table.ts';
import type { TrustExplanation } from '#mesh/driver/mesh-commands.ts';
import { spanText } from '#mesh/trust/span-text.ts';

export async function showTrust(invocation: Invocation, context: VerbContext): Promise<ExitCode | undefined> {
  const { output, signal } = context;
  const verify = invocation.text('verify');
  if (verify !== undefined) return verifyExport(verify, context);
  const client = clientFor(invocation);
  const status = await client.call('status', {}, { signal });
  const name = invocation.argument(0);
  if (name === undefined) {
    output.document('trust', {
      peers: status.nodes
        .filter((node) => !node.self)
        .map(({ aid, fingerprint, name: peer, trust }) => ({ aid, fingerprint, name: peer, trust })),
    });
    const rows = status.nodes.flatMap(({ self, name: peer, fingerprint, trust }) =>
      self || trust === null
        ? []
        : [
            [
              printable(peer),
              fingerprint,
              `T${trust.level}`,
              trust.score.toFixed(4),
              String(trust.lengthCredit),
              formatDuration(trust.timeCreditMs),
              String(trust.debt),
              breakWords(trust.breaks),
            ],
          ],
    );
    output.table(['PEER', 'FINGERPRINT', 'LEVEL', 'SCORE', 'LENGTH', 'AGE', 'DEBT', 'BREAKS'], rows);
    if (rows.length === 0) output.note('No peers yet.');
    return undefined;
  }
  const node = findNode(status, name);
  const explanation = await client.call('trust', { node: node.aid }, { signal });
  const file = invocation.text('export');
  if (file !== undefined) {
    if (explanation.exported === null)
      throw new Fault(ERROR_CODE.noHistoryToExport, `${printable(node.name)} has never authenticated to this node`);
    writeExport(file, explanation.exported);
    output.note(`Exported to ${file}. Verify it on any machine with \`robonet trust --verify ${file}\`.`);
  }
  const { exported, ...told } = explanation;
  output.document('trust', { ...told, ...(file === undefined ? { exported } : { file }) });
  output.line(`trust of this node in ${printable(node.name)} (${node.fingerprint}): ${trustWords(explanation.peer)}`);
  if (invocation.flag('explain') || output.verbose) output.line('', ...explanationLines(explanation, output.palette));
  else if (file === undefined) output.note('Add --explain to list the events behind this score.');
  return undefined;
}

/** The trust events as a table: time, change, resulting score, description and advice. */
function explanationLines(
  { beginning, steps, result, evidence }: TrustExplanation,
  palette: Palette,
): readonly string[] {
  const rows = steps.flatMap((step) => {
    const change = step.after - step.before;
    const level = step.levelBefore === step.levelAfter ? '' : ` (T${step.levelBefore} → T${step.levelAfter})`;
    const text = printable(step.text);
    const row = [
      spanText(step.untilMs),
      step.at === null || step.at === 0 ? '' : formatTimestamp(step.at),
      change === 0 ? '' : `${change > 0 ? '+' : '−'}${Math.abs(change).toFixed(4)}`,
      `${step.after.toFixed(4)}${level}`,
      step.class === null ? text : palette.warn(text),
    ];
    return step.next === null ? [row] : [row, ['', '', '', '', palette.dim(`→ ${step.next}`)]];
  });
  const table = renderTable(['UNTIL', 'DATE', 'CHANGE', 'TRUST', 'WHAT'], rows, palette.dim);
  const kept = evidence.map(
    ({ name, class: breakClass, why, objects }) =>
      `Evidence evidence/${name} (${breakClass}, ${objects.length} signed objects of both sides; --json shows them): ${why}.`,
  );
  return [printable(beginning), ...(rows.length === 0 ? [] : table), ...result.map(printable), ...kept.map(printable)];
}

function breakWords(breaks: Readonly<Record<string, number>>): string {
  return (
    Object.entries(breaks)
      .map(([kind, count]) => `${kind}×${count}`)
      .join(' ') || '-'
  );
}

function writeExport(file: string, exported: object): void {
  const text = `${JSON.stringify(exported, null, 1)}\n`;
  try {
    writeFileSync(file, text, { mode: 0o600 });
  } catch (error) {
    throw new Fault(ERROR_CODE.inputFileUnreadable, `${file} cannot be written: ${messageOf(error)}`, { cause: error });
  }
}

async function verifyExport(file: string, { output }: VerbContext): Promise<ExitCode> {
  const { checkTrustFile } = await import('./check-trust.ts');
  const { lines, ...outcome } = checkTrustFile(file);
  output.line(...lines.map(printable));
  output.document('trust-verification', { file, valid: true, ...outcome, lines });
  return EXIT.ok;
}
