// Preloaded into every Node.js process of a test run. Deriving a stack's key takes longer than the rest of most commands, so the
// processes share the results of PBKDF2. They are the real keys, kept in the run's private directory.

const crypto = require("node:crypto");
const fs = require("node:fs");

const directory = process.env.QUORATE_TEST_KEYS;
const derive = crypto.pbkdf2;

function deriveOnce(...args) {
  const done = args.pop();
  const file = `${directory}/${crypto.createHash("sha256").update(JSON.stringify(args)).digest("hex")}`;
  if (fs.existsSync(file)) return fs.readFile(file, done);
  derive(...args, (error, key) => {
    if (!error && fs.existsSync(directory)) {
      const partial = `${file}.${crypto.randomUUID()}`;
      fs.writeFileSync(partial, key);
      fs.renameSync(partial, file);
    }
    done(error, key);
  });
}

if (directory !== undefined) crypto.pbkdf2 = deriveOnce;
