// The permissions of data files. They hold records and credentials, so other users get none.

export const FILE_MODE = 0o640;
export const DIRECTORY_MODE = 0o750;
