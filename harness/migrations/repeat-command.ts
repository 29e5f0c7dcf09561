/** The command that a run's report.json stores. Early releases named the program with `--node`. */
export const migrateRepeatCommand = (command: string): string =>
  command.replace(/(plan\.json'? --cluster \S+) --node /, '$1 --program ');
