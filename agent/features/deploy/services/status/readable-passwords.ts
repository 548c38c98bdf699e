/**
 * Finds passwords that are written in a definition. A stolen remote device reveals those of its own apps, and of
 * definitions that were stored before mesh version 3. Pure.
 */
import { findPasswords } from '#agent/lib/secrets/passwords.ts';
import type { Dependant } from '#agent/platform/authority/dependants.ts';
import type { Problem } from '#agent/platform/feature.ts';
import type { ServiceSpec } from '../public/spec.ts';

/** Returns the names of the variables and files that seem to hold a password. */
function placesOfPasswords({ containers = {} }: ServiceSpec): readonly string[] {
  const values = Object.values(containers).flatMap(({ environment = {}, mounts = [] }) => [
    ...Object.entries(environment),
    ...mounts.flatMap((mount) => (mount.type === 'text' ? [[mount.target, mount.content] as const] : [])),
  ]);
  const places = values.flatMap(([name, value]) =>
    typeof value === 'string' && findPasswords(name, value).length > 0 ? [name] : [],
  );
  return [...new Set(places)];
}

/** Returns a notice if a definition seems to hold a password. Call this only if every remote device can read it. */
export function readablePasswords(name: string, spec: ServiceSpec): readonly Problem[] {
  const places = placesOfPasswords(spec);
  if (places.length === 0) return [];
  const text = `the card of each remote device reveals ${places.join(', ')} of ${name}`;
  const next =
    'If that is a password, change it, and deploy the app again. Once the update is finalized, the new one is encrypted.';
  return [{ code: 'SERVICE_PASSWORD_READABLE', severity: 'notice', subject: name, text, next }];
}

/** Returns the passwords in a definition that the owner should change when a remote device leaves the mesh. */
export function passwordsToChange(name: string, spec: ServiceSpec): readonly Dependant[] {
  return placesOfPasswords(spec).map((place) => ({
    what: `${place} of ${name}, which the node can read`,
    ends: false,
    next: "if it is a password, change it, and keep it in the app's .env",
  }));
}
