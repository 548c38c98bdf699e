/** `robonet app list`, `logs`, `exec` and `run`. */
import { clientFor } from '#agent/cli/connection.ts';
import { attachTerminal } from '#agent/cli/terminal.ts';
import type { ServiceView } from '#agent/features/deploy/services/public/schemas.ts';
import { stateWord, versionWord } from '#agent/features/deploy/services/public/state-words.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { formatTimestamp } from '#core/node/command-line/timestamp.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { portText } from '#agent/features/deploy/services/public/difference.ts';
import { checkContainer, containerNames, findApp, listApps, warnIfUpdating } from './find-app.ts';
import { execWithPrefix, onAllNodes } from './all-nodes.ts';
import { replayable } from './replayable.ts';

const COLUMNS = ['APP', 'STATE', 'NODE', 'CONTAINER', 'STATUS', 'IMAGE', 'PORTS', 'VERSION'];

export async function list(invocation: Invocation, context: VerbContext): Promise<number> {
  const { output } = context;
  const client = clientFor(invocation);
  const name = invocation.argument(0);
  const apps = name === undefined ? await listApps(client, context) : [await findApp(client, name, context)];
  output.document('app-list', { apps });
  if (apps.length === 0) output.note('No apps. Run `robonet app up` in a folder with a Compose file.');
  else output.table(COLUMNS, apps.flatMap(rowsOf));
  for (const app of apps) {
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
    for (const note of notes) if (note) output.line(printable(`${app.name}: ${note}`));
  }
  return invocation.flag('check') && apps.some(({ state }) => state !== 'healthy') ? EXIT.failed : EXIT.ok;
}

function rowsOf(app: ServiceView): string[][] {
  const { name, spec, previous, version, replicas } = app;
  const state = stateWord(app);
  return (replicas.length > 0 ? replicas : [undefined]).flatMap((replica) => {
    const running =
      replica === undefined || (replica.runningVersion ?? replica.version) === version ? spec : (previous ?? spec);
    return Object.entries(running.containers ?? {}).map(([container, { image, ports = [] }]) => {
      const status =
        replica?.containers?.find((each) => each.name === container)?.state ??
        (replica?.isAway === true ? 'away' : replica?.state) ??
        (spec.replicas === 0 ? 'stopped' : 'pending');
      const published = ports.map(portText).join(', ') || '-';
      const ofContainer = [container, status, replica?.images?.[container] ?? image, published];
      return [name, state, replica?.node ?? '-', ...ofContainer, versionWord(app, replica)].map(printable);
    });
  });
}

export async function showLogs(invocation: Invocation, context: VerbContext): Promise<number> {
  const { output, signal } = context;
  const client = clientFor(invocation);
  const app = await findApp(client, invocation.argument(0), context);
  const container = invocation.argument(1);
  checkContainer(app, container);
  const query = {
    name: app.name,
    container,
    node: invocation.text('on'),
    lines: invocation.number('lines'),
    follow: invocation.flag('follow'),
  };
  const [only, second] = app.replicas;
  const mayHaveMoved = only !== undefined && second === undefined && app.spec.on.length !== 1;
  if (mayHaveMoved && query.node === undefined)
    output.note(printable(`The log on ${only.node}. For a node on which it ran before, add --on NODE.`));
  let isComplete = true;
  for await (const line of client.stream('services.logs', query, { signal })) {
    output.document('app-log', line);
    const source = [app.replicas.length > 1 ? line.node : undefined, line.container ?? app.name]
      .filter(Boolean)
      .join(' ');
    if (line.isError) output.complain(printable(`no log from ${line.node}: ${line.text}`));
    else output.line(printable(`${formatTimestamp(line.at)} ${source} | ${line.text}`));
    isComplete &&= !line.isError;
    await output.drained(signal);
  }
  return isComplete ? EXIT.ok : EXIT.partlyFailed;
}

export async function exec(invocation: Invocation, context: VerbContext, oneOff?: true): Promise<number> {
  const { output, signal } = context;
  const client = clientFor(invocation);
  const [name, ...words] = invocation.arguments;
  const app = await findApp(client, name, context);
  const names = containerNames(app);
  // A sole container often has the name of its program, as in `nginx -t`.
  const hasCommandAfter = words[1] === undefined ? oneOff === true : !words[1].startsWith('-');
  const isNamed = names.length > 1 || (words[0] === names[0] && hasCommandAfter);
  const [container, ...command] = isNamed ? words : [names[0] ?? '', ...words];
  checkContainer(app, container);
  if (command.length === 0 && !oneOff)
    throw new Fault(
      ERROR_CODE.invalidCommandLine,
      `give a command: \`robonet app exec ${app.name} CONTAINER -- COMMAND\``,
    );
  warnIfUpdating(app, context);
  const target = {
    name: app.name,
    container,
    command,
    oneOff,
    node: invocation.text('on'),
    user: invocation.text('user'),
  };
  const hasInput = invocation.flag('interactive') || !process.stdin.isTTY;
  const input = { ...target, input: hasInput ? undefined : '' };
  if (!oneOff && invocation.flag('all')) {
    const copyOfInput = hasInput ? replayable(process.stdin) : undefined;
    return onAllNodes(app, context, (node) => execWithPrefix(client, { ...input, node }, context, copyOfInput?.()));
  }
  if (invocation.flag('tty')) {
    if (output.json)
      throw new Fault(ERROR_CODE.invalidCommandLine, 'a terminal has no JSON output', { next: 'Leave out --tty.' });
    const term = context.env['TERM'] ?? 'xterm';
    return attachTerminal((size, body) =>
      client.stream('services.exec', { ...target, terminal: { ...size, term } }, { signal, body }),
    );
  }
  for await (const item of client.stream('services.exec', input, {
    signal,
    ...(hasInput && { body: process.stdin }),
  })) {
    output.document('app-exec', item);
    if ('code' in item) return item.code;
    output.passOn(item.stream, Buffer.from(item.data, 'base64'));
    await output.drained(signal);
  }
  return EXIT.failed;
}
