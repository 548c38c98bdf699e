export const TAR_OPTIONS = ['--sparse', '--numeric-owner', '--acls', '--xattrs', '--xattrs-include=*'] as const;
