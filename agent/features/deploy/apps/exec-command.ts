/** `robonet app exec` and `run`. */
import type { AgentClient } from '#agent/api/client.ts';
import { clientFor } from '#agent/cli/connection.ts';
import { attachTerminal } from '#agent/cli/terminal.ts';
import type { ExecOutput, ServiceView } from '#agent/features/deploy/services/public/schemas.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { execWithPrefix, onAllNodes } from './all-nodes.ts';
import { checkContainer, containerNames, findSubject, warnIfUpdating } from './find-app.ts';
import type { Place } from './prepare-run.ts';
import { replayable } from './replayable.ts';

/** Splits the words after the app's name into a container and its command. `inactive` names further containers. */
export function containerAndCommand(
  app: ServiceView,
  words: readonly string[],
  oneOff: boolean,
  inactive: readonly string[] = [],
): readonly [container: string | undefined, ...command: string[]] {
  const names = containerNames(app);
  const [first = '', ...rest] = words;
  if (inactive.includes(first)) return [first, ...rest];
  // If an app is named after one of its containers, the name stands for both.
  const isAppsName = names.length > 1 && names.includes(app.name) && !names.includes(first);
  if (isAppsName) return [app.name, ...words];
  // A sole container often has the name of its program, as in `nginx -t`.
  const hasCommandAfter = words[1] === undefined ? oneOff : !words[1].startsWith('-');
  const isNamed = names.length > 1 || (first === names[0] && hasCommandAfter);
  return isNamed ? [words[0], ...rest] : [names[0], ...words];
}

export async function exec(invocation: Invocation, context: VerbContext, oneOff?: true): Promise<number> {
  const client = clientFor(invocation);
  const { app, words } = await findSubject(client, invocation.arguments, context);
  const schedule = oneOff && invocation.text('schedule');
  if (schedule !== undefined) {
    const names = Object.keys(app.spec.schedules ?? {});
    if (words.length > 0 || !names.includes(schedule))
      throw new Fault(
        ERROR_CODE.invalidCommandLine,
        words.length > 0
          ? '--schedule takes no container and no command'
          : `${app.name} has no scheduled command ${schedule}; it has ${names.join(', ') || 'none'}`,
      );
    const input = { name: app.name, node: invocation.text('on'), command: [], schedule, input: '' };
    return passOn(client.stream('services.exec', input, { signal: context.signal }), context);
  }
  // Only `app run` loads the Compose parser and the schemas.
  const inactive =
    oneOff && (await (await import('./inactive-service.ts')).inactiveService(client, app, words[0], context));
  const [container, ...command] = containerAndCommand(app, words, oneOff === true, inactive && [inactive.name]);
  if (inactive === undefined) checkContainer(app, container);
  if (container === undefined || (command.length === 0 && !oneOff))
    throw new Fault(
      ERROR_CODE.invalidCommandLine,
      `give a container and a command: \`robonet app ${oneOff ? 'run' : 'exec'} ${app.name} CONTAINER -- COMMAND\``,
    );
  warnIfUpdating(app, context);
  const run = (place: Place = {}): Promise<number> =>
    attach(client, app, { container, command, oneOff, ...place }, invocation, context);
  if (!oneOff) return run();
  const { whenRunnable } = await import('./prepare-run.ts');
  return whenRunnable(client, { app, container, inactive }, invocation, context, run);
}

async function attach(
  client: AgentClient,
  app: ServiceView,
  {
    container,
    command,
    oneOff,
    guest,
    node: chosen,
  }: Place & { container: string; command: readonly string[]; oneOff: true | undefined },
  invocation: Invocation,
  context: VerbContext,
): Promise<number> {
  const { output, signal } = context;
  const target = {
    name: app.name,
    container,
    command,
    oneOff,
    guest,
    node: chosen ?? invocation.text('on'),
    user: invocation.text('user'),
  };
  const hasInput = invocation.flag('interactive') || !process.stdin.isTTY;
  const input = { ...target, input: hasInput ? undefined : '' };
  // A refusal must come before any input is read, so that the command can be repeated after an approval.
  if (hasInput) await client.call('approvals.losses', { method: 'services.exec', input }, { signal });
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
  return passOn(client.stream('services.exec', input, { signal, ...(hasInput && { body: process.stdin }) }), context);
}

async function passOn(items: AsyncIterable<ExecOutput>, { output, signal }: VerbContext): Promise<number> {
  for await (const item of items) {
    output.document('app-exec', item);
    if ('code' in item) return item.code;
    output.passOn(item.stream, Buffer.from(item.data, 'base64'));
    await output.drained(signal);
  }
  return EXIT.failed;
}
