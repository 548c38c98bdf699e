import { access, change, onDelete, onPut, type WriteRule } from '#agent/platform/contract/request-text.ts';
import { assignment, ROLE_KEY } from './colonize/assignment.ts';
import { recipientLines } from './colonize/sudo-password.ts';

export const rules: readonly WriteRule[] = [
  onPut(ROLE_KEY, assignment, (_name, { node, origin, options, confirms }, { nameOf }) => [
    access(
      `let ${nameOf(node)} or a voter add machines to the mesh, with agents from ${nameOf(origin)}: provision --watch ${options.join(' ')}`,
    ),
    ...(confirms === true
      ? [access("give those machines the private values and certificates of all apps, and the backups' credentials")]
      : []),
    ...recipientLines(options).map((line) => access(line)),
  ]),
  onDelete(ROLE_KEY, () => [change('stop adding new machines to the mesh')]),
];
