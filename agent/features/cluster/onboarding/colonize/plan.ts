/** Plans the steps that switch the role on or off. The list is empty if nothing needs to change. Pure. */
import { type ServiceStep, systemctl } from '#agent/service/plan.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import {
  APPLIANCE_OPTIONS_PATH,
  APPLIANCE_UNIT_NAME,
  applianceUnit,
  PACKAGED_APPLIANCE,
} from '#provisioner/watch/unit.ts';

/** The path at which the systemd unit is written if `provision` was not installed with a unit. */
export const OWN_UNIT_PATH = `/etc/systemd/system/${APPLIANCE_UNIT_NAME}`;

/** The current state of the service. */
export interface ApplianceFacts {
  /** The contents of the generated unit and of the options file; null if absent. */
  readonly ownUnit: string | null;
  readonly options: string | null;
  /** Whether the Debian package provides the systemd unit. */
  readonly isPackaged: boolean;
  readonly isEnabled: boolean;
  readonly isActive: boolean;
}

/** Returns the steps that run the provisioning service with these options, now and at every boot. */
export function planOn(facts: ApplianceFacts, executable: string, words: readonly string[]): readonly ServiceStep[] {
  const text = `OPTIONS="${words.map(quoted).join(' ')}"\n`;
  const steps = [
    ...unitSteps(
      facts,
      facts.isPackaged && executable === PACKAGED_APPLIANCE.executable ? null : applianceUnit(executable),
    ),
  ];
  if (facts.options !== text) steps.push({ kind: 'write-unit', path: APPLIANCE_OPTIONS_PATH, text });
  if (steps.length === 0 && facts.isEnabled && facts.isActive) return [];
  return [...steps, systemctl('reenable', APPLIANCE_UNIT_NAME), systemctl('restart', APPLIANCE_UNIT_NAME)];
}

/** Returns the steps that remove the provisioning service. Its state and its escrowed keys are kept. */
export function planOff(facts: ApplianceFacts): readonly ServiceStep[] {
  return [
    ...(facts.isEnabled || facts.isActive ? [systemctl('disable', '--now', APPLIANCE_UNIT_NAME)] : []),
    ...(facts.options === null ? [] : [{ kind: 'remove-file', path: APPLIANCE_OPTIONS_PATH } as const]),
    ...unitSteps(facts, null),
  ];
}

function unitSteps({ ownUnit }: ApplianceFacts, text: string | null): readonly ServiceStep[] {
  if (ownUnit === text) return [];
  return [
    text === null ? { kind: 'remove-file', path: OWN_UNIT_PATH } : { kind: 'write-unit', path: OWN_UNIT_PATH, text },
    systemctl('daemon-reload'),
  ];
}

/**
 * Quotes an option for the service's options file. systemd parses the file and then splits the value, so this throws
 * for characters that either step would alter.
 */
function quoted(word: string): string {
  if (word === '' || /["'`$\\\p{Cc}]/u.test(word))
    throw new Fault(
      ERROR_CODE.colonizeRoleRefused,
      `${JSON.stringify(word)} cannot be passed to a service: it is empty, or contains a quote, $, \\ or a control character`,
    );
  return word.includes(' ') ? `'${word}'` : word;
}
