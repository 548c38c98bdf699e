/** The change that lets a browser in, or makes a sign-in code valid. */
import * as z from 'zod';
import { defineChange } from '#agent/platform/changes/change.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { Fault } from '#core/errors/fault.ts';
import { lettersOf, RECOVERY_LETTERS } from './codes.ts';
import { DEVICE_ROLES, RIGHTS } from './device-roles.ts';
import { errors } from './errors.ts';
import * as pairing from './pairing.ts';
import { devicePairing } from './pairing-kind.ts';

/** The delay before a reminder to keep the page open. A browser that already has its code is found within this time. */
const REMINDER_MS = 3_000;

export const pairDevice = defineChange({
  name: 'ui.pair',
  summary: 'Pair the browser that has entered a code, or make a sign-in code valid.',
  method: 'ui.add-device',
  input: z.strictObject({
    name: z.string().describe('a number is added if it is taken'),
    role: z.enum(DEVICE_ROLES),
    code: z.string(),
    isRecoveryCode: z.boolean().default(false),
  }),
  withoutSecrets: (given) => ({ ...given, code: '' }),
  async plan({ name, role }, { api }) {
    const steps = [`let ${await pairing.freeName(api, name)} in as ${role}`];
    return { steps, warnings: [RIGHTS[role]], resolved: null };
  },
  async run(_, { api, input, output, operate }) {
    const { role, code, isRecoveryCode } = input;
    const name = await pairing.freeName(api, input.name);
    if (isRecoveryCode) {
      if (lettersOf(code).length !== RECOVERY_LETTERS) throw new Fault(errors.pageOutOfDate, 'no code was shown');
      await operate(devicePairing, { name, key: pairing.recoveryKeyOf(code), role, isRecoveryCode });
      return { message: `The code works until you revoke ${name}.` };
    }
    const reminder = `Keep this page open until the device has the code ${code}`;
    const timer = systemClock.after(REMINDER_MS, () => output.progress(reminder));
    const key = await pairing.receiveKey(api, code).finally(() => clearTimeout(timer));
    await operate(devicePairing, { name, key, role });
    return { message: `${name} is paired.` };
  },
});
