// The entry of the child process that runs SQL. Only the engine starts it: see src/engine/sql-process/sql-process.ts.
require('./load-bundle.js').loadBundle()('./sql-child.js')
