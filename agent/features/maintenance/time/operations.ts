import type { OperationSteps } from '#agent/platform/feature.ts';
import { Fault } from '#core/errors/fault.ts';
import { errors } from './errors.ts';
import { readClocks } from './follower.ts';
import { type TimeInput, timeSetting } from './kind.ts';
import { TIME_LIMITS } from './limits.ts';
import type { ClockSetting, NodeTime } from './schemas.ts';

const steps: OperationSteps<TimeInput, readonly NodeTime[], ClockSetting> = {
  kind: timeSetting,
  observe: ({ platform }) => readClocks(platform, platform.members.list()),
  nextStep({ clocks }, readings) {
    const silent: string[] = [];
    const restarted: string[] = [];
    for (const { name, ...setting } of clocks) {
      const clock = readings.find(({ aid }) => aid === setting.node)?.clock;
      if (clock === undefined || clock?.source === 'server') continue;
      if (clock === null) silent.push(name);
      else if (clock.boot !== setting.boot) restarted.push(name);
      else {
        const isOff = Math.abs(clock.wall - clock.uptimeMs - setting.bootedAt) > TIME_LIMITS.driftMsMin;
        if (isOff || clock.source !== 'admin')
          return { kind: 'step', step: setting, text: `setting the clock of ${name}` };
      }
    }
    if (silent.length > 0) return { kind: 'wait', text: silent.join(', ') };
    if (restarted.length === 0) return { kind: 'done' };
    const text = `${restarted.join(', ')} restarted while the time was being set`;
    return { kind: 'stop', fault: new Fault(errors['RN-TIME-001'], text, { next: 'Set the time again.' }) };
  },
  perform: (setting, { platform, signal }) => platform.rpc.call(setting.node, 'time.set-here', setting, { signal }),
};

export const operations: readonly OperationSteps[] = [steps];
