/** `robonet app list`. */
import { clientFor } from '#agent/cli/connection.ts';
import type { ServiceView } from '#agent/features/deploy/services/public/schemas.ts';
import { stateWord, versionWord } from '#agent/features/deploy/services/public/state-words.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { containerRows } from './container-rows.ts';
import { findSubject, listApps } from './find-app.ts';

const COLUMNS = ['APP', 'STATE', 'NODE', 'CONTAINER', 'STATUS', 'IMAGE', 'PORTS', 'VERSION'];

export async function list(invocation: Invocation, context: VerbContext): Promise<number> {
  const { output } = context;
  const client = clientFor(invocation);
  const name = invocation.argument(0);
  const apps =
    name === undefined ? await listApps(client, context) : [(await findSubject(client, [name], context)).app];
  output.document('app-list', { apps });
  if (apps.length === 0) output.note('No apps. Run `robonet app up` in a folder with a Compose file.');
  else output.table(COLUMNS, apps.flatMap(rowsOf));
  output.line(...apps.flatMap(notesOf));
  return invocation.flag('check') && apps.some(({ state }) => state !== 'healthy') ? EXIT.failed : EXIT.ok;
}

/** What the state of an app's containers does not tell. */
export function notesOf(app: ServiceView): string[] {
  const ofReplicas = app.replicas.flatMap(({ node, detail, runningVersion, postponed }) => [
    postponed && `on ${node}, ${postponed}`,
    detail && `on ${node}, ${detail}`,
    runningVersion && `on ${node}, the earlier version still runs`,
  ]);
  const notes = [
    ...ofReplicas,
    ...(app.stoppedOn ?? []).map((node) => `stopped on ${node}`),
    app.unplaced,
    app.stalled,
  ];
  return notes.flatMap((note) => (note ? printable(`${app.name}: ${note}`) : []));
}

function rowsOf(app: ServiceView): string[][] {
  return containerRows(app).map(({ replica, container: { name, state, node, image, ports } }) =>
    [app.name, stateWord(app), node ?? '-', name, state, image, ports.join(', ') || '-', versionWord(app, replica)].map(
      printable,
    ),
  );
}
