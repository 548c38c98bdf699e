/** Restarts a running service and checks that it stays up. */
import { existsSync } from 'node:fs';
import { systemClock } from '#agent/platform/time/clock.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { SECOND } from '#core/time/time.ts';
import { ACTION_LIMITS as LIMITS } from './public/limits.ts';
import { lastLine, type Machine } from './machine.ts';
import { pause, type Performer, type Ready } from './performer.ts';

const LOOK_MS_MAX = 10 * SECOND;
const POLL_MS = SECOND / 2;
/** The agent's own systemd unit. Restarting it is refused, because that would interrupt the agent's own step. */
const OWN = 'robonet.service';

export function restartService(machine: Machine): Performer {
  return machine.hasSystemd ? bySystemd(machine) : byScript(machine);
}

function unitOf(name = ''): string {
  return name.endsWith('.service') ? name : `${name}.service`;
}

function bySystemd({ run }: Machine): Performer {
  const stateOf = async (unit: string): Promise<ReadonlyMap<string, string>> => {
    const { text } = await run(
      ['systemctl', 'show', '--property=LoadState,ActiveState,SubState,Result,NRestarts', '--', unit],
      LOOK_MS_MAX,
    );
    return new Map(
      text
        .split('\n')
        .map((line): readonly [string, string] => [line.split('=')[0] ?? '', line.slice(line.indexOf('=') + 1)]),
    );
  };
  const look = async (unit: string): Promise<Ready> => {
    const state = await stateOf(unit);
    const active = state.get('ActiveState') ?? 'unknown';
    if (unit === OWN)
      return { can: false, text: 'restart the agent with `robonet agent stop` and `robonet agent start` instead' };
    if (state.get('LoadState') !== 'loaded') return { can: false, text: `${unit} is not installed` };
    // Never starts an inactive service: some services power the machine off.
    if (active === 'inactive') return { can: false, text: `${unit} is not running` };
    return { can: true, text: `${unit} is ${active} (${state.get('SubState') ?? '-'})` };
  };
  return {
    look: ([name]) => look(unitOf(name)),
    act: async ([name]) => {
      const unit = unitOf(name);
      const { can, text: why } = await look(unit);
      if (!can) throw new Fault(ERROR_CODE.approvedCommandFailed, why);
      const { code, text } = await run(['systemctl', 'restart', '--', unit], LIMITS.serviceMsMax);
      if (code !== 0)
        throw new Fault(
          ERROR_CODE.approvedCommandFailed,
          text.split('\n')[0] ?? `systemctl exited with code ${String(code)}`,
        );
      const restarts = (await stateOf(unit)).get('NRestarts');
      const until = systemClock.mono() + LIMITS.steadyMs;
      for (;;) {
        const state = await stateOf(unit);
        const isWell =
          state.get('ActiveState') === 'active' ||
          (state.get('ActiveState') === 'inactive' && state.get('Result') === 'success');
        if (!isWell || state.get('NRestarts') !== restarts)
          throw new Fault(
            ERROR_CODE.approvedCommandFailed,
            `${unit} started and then stopped: ${state.get('SubState') ?? '-'}, ${state.get('Result') ?? '-'}`,
          );
        if (systemClock.mono() > until) return `${unit} restarted`;
        await pause(POLL_MS);
      }
    },
  };
}

/** Returns the `restart-service` action for machines without systemd, which uses init scripts. */
function byScript({ run }: Machine): Performer {
  const scriptOf = (name = ''): string => `/etc/init.d/${name.replace(/\.service$/, '')}`;
  const look = async (script: string): Promise<Ready> => {
    if (!existsSync(script)) return { can: false, text: `${script} is not installed` };
    const { code, text } = await run([script, 'status'], LOOK_MS_MAX);
    return {
      can: code === 0,
      text: code === 0 ? `${script} is running` : `${script} is not running: ${lastLine(text)}`,
    };
  };
  return {
    look: ([name]) => look(scriptOf(name)),
    act: async ([name]) => {
      const script = scriptOf(name);
      const { can, text: why } = await look(script);
      if (!can) throw new Fault(ERROR_CODE.approvedCommandFailed, why);
      const { code, text } = await run([script, 'restart'], LIMITS.serviceMsMax);
      if (code !== 0) throw new Fault(ERROR_CODE.approvedCommandFailed, lastLine(text));
      await pause(LIMITS.steadyMs);
      const now = await look(script);
      if (!now.can) throw new Fault(ERROR_CODE.approvedCommandFailed, now.text);
      return 'restarted';
    },
  };
}
