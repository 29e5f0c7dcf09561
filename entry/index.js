// A static import of dist/ would fail before the check in index.cjs could run.
import library from './index.cjs';

export const { capacity, compare, run, startCluster } = library;
