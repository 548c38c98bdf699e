/** Tells a replica's output from what systemd writes into the same journal. Pure. */

/** Starts the description of a replica's unit; the version follows. */
export const UNIT_DESCRIPTION = 'roboNet service ';

const START_OR_STOP = new RegExp(`^(?:Started|Stopping|Stopped) .*${UNIT_DESCRIPTION}([0-9a-f]+)\\.+$`);
const ROUTINE = /^robonet-service-\S+: (?:Main process exited|Failed with result|Scheduled restart|Deactivated|Succeeded|Consumed)/;

/** The lines since the last other version stopped. Of systemd's lines, only causes such as an OOM kill remain. */
export function linesOfVersion(lines: readonly string[], version: string): readonly string[] {
  const lastOfOther = lines.findLastIndex((line) => (START_OR_STOP.exec(line)?.[1] ?? version) !== version);
  return lines.slice(lastOfOther + 1).filter((line) => !START_OR_STOP.test(line) && !ROUTINE.test(line));
}
