/**
 * `robonet app up --from-docker NODE:FOLDER`. It runs the move in an approved shell on that node, and signs its requests
 * here, so that the admin's key stays on this computer (docs/internals/deployments.md#moving-in).
 */
import { spawn } from 'node:child_process';
import { addAbortListener, once } from 'node:events';
import { createInterface } from 'node:readline';
import type { AgentClient } from '#agent/api/client.ts';
import { clientFor } from '#agent/cli/connection.ts';
import { approved, requestLines } from '#agent/features/cluster/approvals/public/approval.ts';
import { currentAdmin } from '#agent/features/cluster/approvals/public/signing.ts';
import { applyChange } from '#agent/features/cluster/changes/public/apply.ts';
import { type LocalPlan, runLocalChange, runnerOf } from '#agent/features/cluster/changes/public/terminal.ts';
import { deployService, planDeployment } from '#agent/features/deploy/services/public/deploy-change.ts';
import { planOf } from '#agent/features/deploy/services/public/plan-texts.ts';
import { selfCommand } from '#agent/platform/host/self-command.ts';
import { findMember } from '#agent/platform/peers/selection.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation, OptionName } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { HAS_WINDOWS_PATHS } from '#core/node/portable-path.ts';
import { printable } from '#core/terminal/table.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { reportIn, REPORTS_VARIABLE } from './move-in-reports.ts';

/** Matches `NODE:FOLDER`. On Windows, a single letter before the colon is a drive. */
const ON_NODE = HAS_WINDOWS_PATHS ? /^(\w[\w.-]+):(.*)$/s : /^(\w[\w.-]*):(.*)$/s;

/** The options that the command on the node gets too. */
const PASSED_OPTIONS = ['file', 'name', 'profile', 'service', 'envFile', 'on', 'canary', 'reason'] as const;

/**
 * Runs the command in the folder `$1` as `sudo -E` by the folder's owner would, so that `~` in a Compose file is that
 * user's home. Docker and Git run as root, and so must not read that user's settings.
 *
 * The command gets a systemd scope of its own. The shell's unit is killed a second after its client has gone, which is too
 * early for the command to restart Docker's containers.
 */
const SCRIPT = `cd -- "$1" || exit ${String(EXIT.badInput)}
shift
busctl --quiet call org.freedesktop.systemd1 /org/freedesktop/systemd1 org.freedesktop.systemd1.Manager \\
  StartTransientUnit 'ssa(sv)a(sa(sv))' "robonet-move-$$.scope" fail 1 PIDs au 1 $$ 0 || exit
SUDO_UID=$(stat -c %u .) SUDO_GID=$(stat -c %g .)
home=$(getent passwd "$SUDO_UID" | cut -d: -f6)
export SUDO_UID SUDO_GID DOCKER_CONFIG="$HOME/.docker" GIT_CONFIG_GLOBAL=/dev/null ${REPORTS_VARIABLE}=1
HOME=\${home:-$HOME} exec robonet app up --from-docker --context local "$@"`;

export const namesNode = (invocation: Invocation): boolean => ON_NODE.test(invocation.argument(0) ?? '');

export async function moveInOnNode(invocation: Invocation, context: VerbContext): Promise<number> {
  const { output, signal } = context;
  const [, reference = '', folder = ''] = ON_NODE.exec(invocation.argument(0) ?? '') ?? [];
  if (!folder.startsWith('/'))
    throw new Fault(ERROR_CODE.invalidCommandLine, printable(`the folder on ${reference} must be an absolute path`), {
      next: printable(`Write it as in ${reference}:/home/pi/wiki.`),
    });
  const client = clientFor(invocation);
  const node = findMember((await client.call('status', {}, { signal })).nodes, reference);
  const words = [folder, ...invocation.arguments.slice(1), ...typedOptions(invocation, PASSED_OPTIONS)];
  const preview = async (): Promise<LocalPlan> => {
    const details: string[] = [];
    const onLine = (line: string): void => {
      if (reportIn(line) !== undefined) return;
      details.push(line);
      output.line(printable(line));
    };
    const code = await runOn(node, [...words, '--dry-run'], onLine, invocation, context);
    if (code !== EXIT.ok) return { steps: [], exitCode: EXIT.failed };
    return { steps: [`move ${folder} on ${node.name} in from Docker`], details };
  };
  const onLine = async (line: string): Promise<void> => {
    const report = reportIn(line);
    if (report === undefined) output.raw(`${line}\n`);
    if (report?.request !== undefined) await signForNode(client, node, report.request, context);
    if (report?.moved !== undefined) await adopt(client, report.moved, context);
  };
  const run = async (): Promise<number> => {
    // Later, the shell reads the terminal.
    await (await currentAdmin(client, context))?.unlock();
    const flags = [...(output.json ? ['--json'] : []), ...(output.quiet ? ['--quiet'] : [])];
    const code = await runOn(node, [...words, ...flags, '--yes'], onLine, invocation, context);
    if (signal.aborted)
      output.note(
        printable(`${node.name} finishes the move if it has copied all data, and otherwise leaves the app in Docker.`),
      );
    return code;
  };
  const plan = invocation.flag('yes') ? preview : await preview();
  // The command on the node has printed its error.
  if (typeof plan !== 'function' && plan.exitCode !== undefined) return plan.exitCode;
  return runLocalChange({ plan, asks: 'always', run }, invocation, context);
}

/** Returns these options as they are typed, as far as the invocation has them. */
function typedOptions(invocation: Invocation, names: readonly OptionName[]): string[] {
  return names.flatMap((name) => {
    const flag = `--${name.replace(/[A-Z]/g, '-$&').toLowerCase()}`;
    return [invocation.value(name) ?? []].flat().map((value) => `${flag}=${value as string}`);
  });
}

/** Runs the script through `robonet shell`, and returns its exit code. */
async function runOn(
  node: NodeView,
  words: readonly string[],
  onLine: (line: string) => Promise<void> | void,
  invocation: Invocation,
  { env, signal }: VerbContext,
): Promise<number> {
  const connection = typedOptions(invocation, ['socket', 'context']);
  const [program = '', ...command] = selfCommand();
  command.push('shell', node.aid, '--user=root', '--yes', '--reason=to move an app in from Docker', ...connection);
  const shell = spawn(program, [...command, '--', 'sh', '-c', SCRIPT, 'sh', ...words], {
    env,
    // It may have to ask for the key's passphrase.
    stdio: [process.stdin.isTTY ? 'inherit' : 'ignore', 'pipe', 'inherit'],
  });
  const closed = once(shell, 'close');
  using _stop = addAbortListener(signal, () => shell.kill('SIGINT'));
  try {
    for await (const line of createInterface({ input: shell.stdout })) await onLine(line);
  } catch (error) {
    shell.kill('SIGINT');
    throw error;
  } finally {
    await closed;
  }
  return shell.exitCode ?? EXIT.failed;
}

/** Shows and signs a request of the move. Throws unless it is a change of the store that this node has asked for. */
export async function signForNode(
  client: AgentClient,
  node: Pick<NodeView, 'aid' | 'name'>,
  request: string,
  context: VerbContext,
): Promise<void> {
  const view = await client.call('request', { request }, { signal: context.signal });
  if (view.by.aid !== node.aid || view.operation !== 'store-write')
    throw new Fault(
      ERROR_CODE.approvalNotGranted,
      printable(`${node.name} named a request that is not part of the move`),
      {
        next: 'Read it with `robonet requests`.',
      },
    );
  // The last line counts the approvals, and would suggest that somebody else must act.
  context.output.note(...requestLines(view, context.output.notePalette.dim).slice(0, -1));
  await approved(client, { request, value: null }, context);
}

/** Makes the admin the author of an app that needed no approval, which protects its volumes as an `app up` would. */
async function adopt(client: AgentClient, name: string, context: VerbContext): Promise<void> {
  if ((await currentAdmin(client, context)) === null) return;
  const request = { name, target: { kind: 'start' }, adopt: true } as const;
  const plan = await planDeployment(client, request, context.signal);
  if (plan.needsApproval) return;
  await applyChange(deployService, request, planOf(request, plan), () => runnerOf(client, context));
}
