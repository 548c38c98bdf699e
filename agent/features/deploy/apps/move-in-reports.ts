/** What a move from Docker tells the command on the admin's computer that has started it. */
import * as z from 'zod';
import type { VerbContext } from '#core/node/command-line/verb.ts';

/** The variable that asks for these reports. An older command ignores it, and prints its requests as usual. */
export const REPORTS_VARIABLE = 'ROBONET_MOVE_REPORTS';
/** Begins a line of standard output that is a report. No printed text has this control character. */
const MARK = '\u001E';

const moveReport = z.object({
  /** A request that waits for the admin's signature. */
  request: z.hex().optional(),
  /** The name of the app, once it runs in the mesh. */
  moved: z.string().optional(),
});
type MoveReport = z.infer<typeof moveReport>;

export const wantsReports = ({ env }: VerbContext): boolean => env[REPORTS_VARIABLE] === '1';

export function printReport(report: MoveReport, context: VerbContext): void {
  if (wantsReports(context)) context.output.raw(`${MARK}${JSON.stringify(report)}\n`);
}

export const reportIn = (line: string): MoveReport | undefined =>
  line.startsWith(MARK) ? moveReport.parse(JSON.parse(line.slice(MARK.length))) : undefined;
