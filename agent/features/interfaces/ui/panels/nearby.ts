/** The pages that list all nodes. Their calls skip remote devices, whose links may be slow and metered. */

export const FLEET_PANELS: readonly string[] = ['nodes', 'releases', 'network'];
