/** The words with which a command and `status` offer the override of a hold. */
export function overrideCommand(node: string, app: string | undefined): string {
  return `node holds override ${node}${app === undefined ? '' : ` --app ${app}`}`;
}

/**
 * Returns the message for a postponed change, with the command that overrides the hold. `text` is a sentence without
 * its full stop, such as "the reboot waits for the hold of …".
 */
export function describeWait(node: string, app: string | undefined, text: string): string {
  return `On ${node}, ${text}. To continue now, run \`robonet ${overrideCommand(node, app)}\`.`;
}
