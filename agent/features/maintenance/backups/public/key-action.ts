/** The button that makes or replaces the recovery key. */
import { randomBytes } from 'node:crypto';
import { publicKeyOf } from '#agent/lib/secrets/envelope.ts';
import { parseRecoveryFile, recoveryText } from '#agent/features/storage/objects/public/recovery-file.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Action } from '#agent/platform/contract/panel.ts';
import { PLAIN_RESTIC, ROTATION_EFFECT } from './key-texts.ts';
import { privateKeyOf } from './private-key.ts';

const KEY_CHANGES = {
  first: { label: 'Make the recovery key', effect: '' },
  secrets: { label: 'Replace the recovery key', effect: ' Passwords in earlier backups still need the old key.' },
  rotation: { label: 'Encrypt backups with a new key', effect: ` ${ROTATION_EFFECT}` },
};

/**
 * Returns the button that creates or replaces the recovery key. No node stores the private key: it is sent back with
 * the form, so the key that takes effect is the key that the user saved.
 */
export function keyAction(api: ApiCaller, change: keyof typeof KEY_CHANGES): Action {
  const { label, effect } = KEY_CHANGES[change];
  const rotates = change === 'rotation';
  return {
    label,
    submit: 'Use this key',
    method: 'backups.set-recovery-key',
    input: {},
    confirm: `Nothing else opens your backups, and it is offered only now. Keep a copy away from this device and the nodes.${effect}`,
    async form() {
      // The report of a backup without secrets keeps its button until the next run.
      if (change === 'first' && (await api.call('backups.recovery-key', {})).key !== null)
        throw new Fault(ERROR_CODE.invalidRequest, 'This mesh already has a recovery key.', { next: 'Back up again.' });
      const storeKey = rotates ? randomBytes(32).toString('hex') : await api.call('backups.key', {});
      const file = { storeKey, secretsKeys: [randomBytes(32).toString('hex')], targets: {} };
      return [
        { name: 'key', label: 'recovery-key.txt', kind: 'download', value: recoveryText(file, PLAIN_RESTIC) },
        { name: 'copy', label: 'Your saved copy', kind: 'file', hint: 'Open or paste it, to check that you have it.' },
      ];
    },
    inputOf({ key = '', copy = '' }) {
      const made = parseRecoveryFile(key, 'the key');
      const saved = parseRecoveryFile(copy, 'your copy');
      const [digits = ''] = made.secretsKeys;
      if (saved.storeKey !== made.storeKey || !saved.secretsKeys.includes(digits))
        throw new Fault(ERROR_CODE.invalidCommandLine, 'Your copy is not this key.', { next: 'Save it again.' });
      return { key: publicKeyOf(privateKeyOf(digits)), ...(rotates && { backupKey: made.storeKey }) };
    },
    done: 'Your recovery key opens the backups from now on.',
    unlessDone: 'The file that you saved is not the recovery key unless its request is approved.',
  };
}
