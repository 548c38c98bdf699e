import * as z from 'zod';
import { defineChange } from '#agent/platform/changes/change.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import { Fault } from '#core/errors/fault.ts';
import { nearest } from '#core/terminal/suggest.ts';
import { printable } from '#core/terminal/table.ts';
import type { SecretView } from './contract.ts';
import { errors } from './errors.ts';

export async function findSecret(api: ApiCaller, name: string): Promise<SecretView> {
  const secrets = await api.call('secrets.list', {});
  const secret = secrets.find((each) => each.name === name);
  if (secret !== undefined) return secret;
  const suggestion = nearest(
    name,
    secrets.map((each) => each.name),
  );
  throw new Fault(
    errors.secretNotFound,
    `no secret is called '${printable(name)}'${suggestion === undefined ? '' : `; did you mean ${suggestion}?`}`,
  );
}

export const revokeSecret = defineChange({
  name: 'secrets.revoke',
  summary: 'Delete a secret.',
  method: 'secrets.revoke',
  input: z.strictObject({ name: z.string() }),
  async plan({ name }, { api }) {
    const secret = await findSecret(api, name);
    return { steps: [`revoke ${name}, used by ${secret.dependants.join(', ') || 'nothing'}`], resolved: secret };
  },
  async run(secret, { input, callApproved }) {
    await callApproved('secrets.revoke', input);
    const effect =
      secret.dependants.length === 0
        ? 'Nothing has used it.'
        : `It was used by ${secret.dependants.join(', ')}. Services that need it stop, and running tasks keep the value.`;
    return { message: `Revoked ${input.name}. ${effect}`, result: { secret } };
  },
});

export const changes = [revokeSecret];
