/** The name of a secret for a copy of an app. An app deletes its own unused secrets, so a copy cannot share them. */
export function renamedSecret(name: string, copy: { readonly from: string; readonly to: string } | undefined): string {
  const prefix = `app.${copy?.from ?? ''}.`;
  return copy !== undefined && name.startsWith(prefix) ? `app.${copy.to}.${name.slice(prefix.length)}` : name;
}
