import { EXIT } from '#core/errors/exit-codes.ts';
import type { FaultEntry } from '#core/errors/fault-entry.ts';

export const hardwareFaults = {
  'RN-AGENT-060': {
    title: 'the configured hardware binding is unavailable',
    why: 'The configuration or the stored identity needs a hardware binding (soft, otp or tpm) that this machine lacks: the TPM is absent, disabled or slow to appear, the OTP memory has no key, or the machine has no hardware identifier.',
    effect: 'Nothing was changed. No identity was created or opened.',
    changedNothing: true,
    next: 'Enable the TPM in the firmware, or set `hardware_binding: auto` in /etc/robonet/config.yaml for a new identity.',
    retry: 'later',
    exit: EXIT.badConfiguration,
  },
} as const satisfies Record<string, FaultEntry>;
