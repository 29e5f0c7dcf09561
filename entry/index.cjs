const problem = require('./check-install.cjs').checkInstall('index.cjs');
if (problem !== undefined) {
  const error = new Error(problem);
  error.stack = problem;
  throw error;
}
module.exports = require('../dist/index.cjs');
