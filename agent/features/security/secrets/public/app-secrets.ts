/**
 * Returns the name that an app's secret gets in a copy of that app; other names stay unchanged. An app deletes its own
 * unused secrets, so a copy cannot share them.
 */
export function renamedSecret(name: string, copy: { readonly from: string; readonly to: string } | undefined): string {
  const prefix = `app.${copy?.from ?? ''}.`;
  return copy !== undefined && name.startsWith(prefix) ? `app.${copy.to}.${name.slice(prefix.length)}` : name;
}

/**
 * Returns the app whose private values a secret holds, or undefined for other secrets. Such a secret's name has a
 * digest of the values, so only a deployment may replace it.
 */
export function appOfSecret(name: string): string | undefined {
  return /^app\.([a-z\d-]+)\.[\da-f]{12}$/.exec(name)?.[1];
}

/** The secrets that other features' commands set, each as a name pattern with the advice on how to replace it. */
const COMMANDS: readonly (readonly [name: RegExp, advice: string])[] = [
  [/^https\.local$/, 'run `robonet https local --renew`'],
  [/^https\.dns$/, 'run `robonet secret set https.dns` and `robonet https renew`'],
  [/^backup\./, 'schedule that backup again with the new credentials'],
];

/** Returns the advice on how to give a secret a new value, as a phrase that completes "then …". */
export function howToReplace(name: string): string {
  const advice = COMMANDS.find(([pattern]) => pattern.test(name))?.[1];
  if (advice !== undefined) return advice;
  const app = appOfSecret(name);
  return app === undefined
    ? `run \`robonet secret set ${name}\``
    : `edit the private values of ${app}: under Variables on its page, or in its .env file before the next \`robonet app up\``;
}
