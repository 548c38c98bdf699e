import * as z from 'zod';
import {
  access,
  change,
  loss,
  inOrderTo,
  onDelete,
  onPut,
  type WriteRule,
} from '#agent/platform/contract/request-text.ts';
import { deviceRecord, pageRecord, RESERVED_KEYS } from './records.ts';
import { parsePublicKey } from '#mesh/driver/operator-key.ts';
import { fingerprintOf } from '#mesh/hcth/identity-text.ts';

export const rules: readonly WriteRule[] = [
  onPut('approved/page', pageRecord, (_, { name, isOn }) => [
    isOn ? change(`serve the web page at ${name}.local`) : loss(`turn the web page off, and reserve ${name}.local`),
  ]),
  onDelete('approved/page', () => [loss('turn the web page off, and free its name')]),
  onPut('approved/devices/', deviceRecord, (key, { role }) =>
    inOrderTo(`pair a device as ${role}`, [
      access(`pair the device with the fingerprint ${fingerprintOf(parsePublicKey(key))} as ${role}`),
    ]),
  ),
  onPut(RESERVED_KEYS, z.literal(true), (name) => [change(`reserve ${name} for admins`)]),
  onDelete(RESERVED_KEYS, (name) => [access(`let managers change ${name}`)]),
];
