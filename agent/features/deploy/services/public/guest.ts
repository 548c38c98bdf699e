/** A container that `app run` starts beside an app's own, from a service of an inactive profile. Pure. */
import { hash } from 'node:crypto';
import * as z from 'zod';
import { canonicalJson } from '#agent/platform/codec/canonical-json.ts';
import {
  containerGrants,
  containerName,
  containerSpec,
  imagePin,
  imageReference,
} from '#agent/platform/workloads/container-spec.ts';
import { serviceName } from './spec.ts';

export const guest = z.strictObject({
  name: containerName,
  spec: containerSpec.extend({ pin: imagePin }).describe("a secret that it refers to must be one of the app's"),
  filesKey: z.base64url().max(64).optional().describe('decrypts the files that it mounts; needs mesh version 4'),
  salt: z.string().max(64).describe('random, so that the digest in an approval reveals no password'),
});
export type Guest = z.infer<typeof guest>;

/** What the voters approve before a guest with grants may run, once. */
export const guestApproval = z.object({
  name: serviceName,
  container: containerName,
  image: imageReference,
  grants: z.array(z.string()).readonly(),
  digest: z.string().max(64),
});
export type GuestApproval = z.infer<typeof guestApproval>;

/** Returns the approval that a guest needs, or undefined if it has no grant. */
export function approvalOf(name: string, given: Guest): GuestApproval | undefined {
  // The node sees the guest as it was sent and parsed.
  const { name: container, spec, salt } = guest.parse(JSON.parse(JSON.stringify(given)));
  const grants = containerGrants({ [container]: spec });
  const digest = hash('sha256', canonicalJson([spec, salt]));
  return grants.length === 0 ? undefined : { name, container, image: spec.image, grants, digest };
}
