/** `robonet doctor`. */
import { clientFor } from '#agent/cli/connection.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import type { DoctorReport, Finding } from './doctor/report.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { EXIT, type ExitCode } from '#core/errors/exit-codes.ts';
import { isFault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { Output } from '#core/node/command-line/output.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { pad, printable } from '#core/terminal/table.ts';

const DOCTOR_MS_MAX = 30_000;

export async function runDoctorVerb(invocation: Invocation, { output, signal }: VerbContext): Promise<ExitCode> {
  const peers = invocation.texts('peer');
  const note = systemClock.after(500, () => {
    output.note('checking the network; this takes a few seconds …');
  });
  let report: DoctorReport;
  try {
    report = await clientFor(invocation).call('doctor', { peers }, { signal, timeoutMs: DOCTOR_MS_MAX });
  } catch (error) {
    if (!isFault(error, ERROR_CODE.agentNotRunning)) throw error;
    const { doctorWithoutAgent } = await import('./doctor/without-agent.ts');
    report = await doctorWithoutAgent(peers);
  } finally {
    clearTimeout(note);
  }
  const bad = report.findings.filter((finding) => finding.level !== 'ok');
  output.document('doctor', {
    findings: report.findings,
    tookMs: report.tookMs,
    healthy: !bad.some((finding) => finding.level === 'critical'),
  });
  output.line(...report.findings.flatMap((finding) => findingLines(finding, output)));
  const worst =
    bad.length === 0 ? 'no problems found' : `${String(bad.length)} finding${bad.length === 1 ? '' : 's'} to review`;
  output.line('', `${worst} (${String(report.findings.length)} checks)`);
  return bad.some((finding) => finding.level === 'critical') ? EXIT.failed : EXIT.ok;
}

function findingLines(finding: Finding, output: Output): readonly string[] {
  const paint = output.palette;
  const mark = {
    ok: paint.good('ok      '),
    notice: paint.accent('notice  '),
    warning: paint.warn('warning '),
    critical: paint.bad('critical'),
  }[finding.level];
  const next = finding.next === null ? [] : [`          ${paint.dim(printable(finding.next))}`];
  return [`${mark}  ${pad(finding.check, 15)} ${printable(finding.subject)}: ${printable(finding.text)}`, ...next];
}
