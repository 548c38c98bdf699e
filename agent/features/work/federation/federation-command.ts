/** `robonet federation`: other meshes, their rights here, and requests to them. */
import { callReconnecting } from '#agent/api/reconnecting.ts';
import { clientFor } from '#agent/cli/connection.ts';
import { runLocalChange } from '#agent/features/cluster/changes/public/terminal.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { formatDuration } from '#core/terminal/duration.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { printable, renderTable } from '#core/terminal/table.ts';
import type { AskedAnswer, FederationAnswer } from './contract.ts';
import { rightsWords } from './rights.ts';

const POLL_MS = 200;
const QUIET_MS = 1_500;

type Site = FederationAnswer['sites'][number];

export async function showFederation(invocation: Invocation, { output, signal }: VerbContext): Promise<undefined> {
  const view = await clientFor(invocation).call('federation', {}, { signal });
  output.document('federation', view);
  output.line(
    view.self === null
      ? 'this mesh has no federation identity yet; create one with `robonet federation card`'
      : `this mesh is ${view.self.fingerprint}`,
  );
  for (const { name, fingerprint } of view.applicants)
    output.line(
      printable(
        `the mesh "${name}" (${fingerprint}) asked to federate; to accept, run \`robonet federation add ${fingerprint}\``,
      ),
    );
  if (view.sites.length === 0) return undefined;
  const rows = view.sites.flatMap((site) => [
    siteRow(site),
    ...(site.live?.behind ?? []).map((behind) => [
      `  via ${printable(site.name)}: ${printable(behind.name)}`,
      '',
      '',
      capabilityWords(behind.capability),
      '',
      '',
    ]),
  ]);
  const headings = ['MESH', 'LINK', 'TRUST', 'CAPACITY', 'ALLOWED HERE', 'QUEUED'];
  output.line('', ...renderTable(headings, rows, output.palette.dim));
  return undefined;
}

function siteRow({ name, live, exports, waiting }: Site): readonly string[] {
  const trust = live === null ? '-' : `${live.score.toFixed(2)} (T${String(live.level)})`;
  const capacity = live === null || (!live.up && live.capability === null) ? '-' : capabilityWords(live.capability);
  return [printable(name), linkWords(live), trust, capacity, rightsWords(exports) || 'nothing', String(waiting)];
}

function linkWords(live: Site['live']): string {
  if (live === null) return "unknown: this mesh's gateway node is unreachable";
  if (live.up) return `up${live.rttMs === null ? '' : `, ${live.rttMs.toFixed(0)} ms`}`;
  return `down for ${formatDuration(live.sinceMs)}: ${printable(live.why ?? 'unknown')}`;
}

function capabilityWords(capability: NonNullable<Site['live']>['capability']): string {
  if (capability === null) return 'not shared';
  const { cores, memoryBytes, gpus } = capability;
  return `${String(cores)} cores, ${formatBytes(memoryBytes)}${gpus === 0 ? '' : `, ${String(gpus)} GPU`}`;
}

/**
 * Runs `robonet federation run MESH JOB`: sends a job to another mesh and waits for its result, unless `--detach` is
 * given.
 */
export function runJob(invocation: Invocation, context: VerbContext): Promise<number> {
  const [site = '', job = '', ...command] = invocation.arguments;
  if ((job === 'command') !== command.length > 0)
    throw new Fault(
      ERROR_CODE.invalidCommandLine,
      job === 'command' ? 'no command given: put it after --' : `${printable(job)} takes no arguments`,
    );
  const plan = { steps: [`ask the mesh "${site}" for ${[job, ...command].join(' ')}`] };
  const run = async (): Promise<number | undefined> => {
    const { id } = await clientFor(invocation).call(
      'federation-run',
      { site, job, command },
      { signal: context.signal },
    );
    return followJob(id, invocation, context);
  };
  return runLocalChange({ method: 'federation-run', plan, run }, invocation, context);
}

async function followJob(id: string, invocation: Invocation, context: VerbContext): Promise<number | undefined> {
  const { output, signal } = context;
  const client = clientFor(invocation);
  const read = (): Promise<AskedAnswer> =>
    callReconnecting(client, () => client.call('federation-result', { request: id }), context);
  let asked = await read();
  const beganAt = systemClock.mono();
  let isTold = false;
  while (asked.state === 'waiting' && !invocation.flag('detach')) {
    if (signal.aborted) {
      const left = `the request continues; see its result with \`robonet federation result ${short(asked)}\``;
      output.note(left);
      throw new Fault(ERROR_CODE.interrupted, 'interrupted', { effect: `${left}.` });
    }
    if (!isTold && systemClock.mono() - beganAt > QUIET_MS) {
      isTold = true;
      output.note(printable(`waiting for ${asked.to.name}; it runs when the link is up (request ${short(asked)})`));
    }
    await systemClock.sleep(POLL_MS);
    asked = await read();
  }
  return say(asked, context);
}

export async function showResult(invocation: Invocation, context: VerbContext): Promise<number | undefined> {
  return say(
    await clientFor(invocation).call(
      'federation-result',
      { request: invocation.argument(0) ?? '' },
      { signal: context.signal },
    ),
    context,
  );
}

function short({ id }: Pick<AskedAnswer, 'id'>): string {
  return id.slice(0, 8);
}

function refusalOf({ to, job, why }: AskedAnswer): Fault {
  const mesh = `the mesh "${printable(to.name)}"`;
  const what = `the job "${printable(job)}"`;
  const effect = 'The job did not run.';
  switch (why ?? '') {
    case 'not-exported':
      return new Fault(ERROR_CODE.federatedJobFailed, `${mesh} does not allow ${what}`, {
        effect,
        next: `Ask its owner to allow it with \`robonet federation allow MESH ${printable(job)}\`, listing any other rights too.`,
      });
    case 'no-way':
      return new Fault(
        ERROR_CODE.federatedJobFailed,
        `an intermediate mesh refused to forward the request to ${mesh}`,
        {
          effect,
          next: 'Ask the owner of the intermediate mesh to allow `transit` for both meshes.',
        },
      );
    case 'unknown-outcome':
      return new Fault(ERROR_CODE.federatedJobFailed, `${what} started in ${mesh}, but its outcome is unknown`, {
        effect: 'The job may have run. It is not retried.',
        next: 'Run it again if that is safe.',
      });
    default:
      return new Fault(
        ERROR_CODE.federatedJobFailed,
        why === 'failed'
          ? `no node of ${mesh} could run ${what}`
          : `${mesh} refused ${what}: ${printable(why ?? 'no reason given')}`,
        {
          next: 'Ask its owner to check `robonet status`, then run it again.',
        },
      );
  }
}

function say(asked: AskedAnswer, { output }: VerbContext): number | undefined {
  if (asked.state === 'refused') throw refusalOf(asked);
  output.document('federation-result', { request: asked });
  if (asked.command !== null) {
    output.passOn('stdout', Buffer.from(asked.result ?? ''));
    output.passOn('stderr', Buffer.from(asked.command.stderr));
    if (asked.command.moreBytes > 0)
      output.note(`output truncated: ${String(asked.command.moreBytes)} more bytes were not returned`);
    return asked.command.exitCode || (asked.command.moreBytes > 0 ? EXIT.failed : EXIT.ok);
  }
  if (asked.state === 'waiting') output.line(printable(`${short(asked)} is waiting for ${asked.to.name}.`));
  else output.line(printable(`Done on ${asked.to.name}: ${asked.result ?? ''}`));
  return undefined;
}
