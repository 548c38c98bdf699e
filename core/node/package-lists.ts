/** Without package lists, as before the first `apt-get update`, apt succeeds and reports that nothing can be upgraded. */

/**
 * Whether apt has downloaded any package list. `aptGet` runs `apt-get` with the given arguments and returns its output.
 * `indextargets` names only files that exist.
 */
export async function hasPackageLists(aptGet: (words: readonly string[]) => Promise<string | null>): Promise<boolean> {
  const kinds = await aptGet(['indextargets', '--format', '$(CREATED_BY)']);
  return kinds?.split('\n').includes('Packages') === true;
}
