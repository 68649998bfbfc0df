"""The full run leaves out exactly what has passed with the same inputs."""

from checkout import ROOT, CheckoutTest

BROWSER = ["browser/one.mjs", "browser/two.mjs"]
UNITS = ["web", "rust", "nodes", "scenarios", "count", "ffmpeg", "model-servers", "active-directory", *BROWSER]


class Resuming(CheckoutTest):
    def setUp(self):
        super().setUp()
        self.environment |= {"PYTHONPATH": str(ROOT / "scripts"), "TEST_RESULTS": ".run/test"}
        for unit in UNITS:
            self.write(f".run/test/environment/{unit.partition('/')[0]}", "version 1")
        self.write("tests/browser/one.mjs", "read(new URL('../../docs/tested.md', import.meta.url))")
        self.write("tests/browser/two.mjs", "")
        # The library has a namesake of a test file.
        self.write("tests/browser/lib/page.mjs", "import './two.mjs';")
        self.write("tests/browser/lib/two.mjs", "")
        self.write("api/src/manual.rs", 'include_str!("SERVED.md")')
        self.records("start")
        self.records("passed")

    def records(self, command, units=UNITS):
        return self.shell(f"python3 -m full_run {command} {' '.join(units)}").split()

    def test_a_change_repeats_the_units_that_read_the_file(self):
        product = UNITS[1:]
        for file, expected in {
            "tests/browser/two.mjs": ["browser/two.mjs"],
            "tests/browser/lib/two.mjs": BROWSER,
            "node/media/src/new.rs": product,
            "cluster/directory/src/new.rs": product,
            "tests/src/new.rs": product,
            "cluster/src/new/tests.rs": ["rust"],
            "node/src/features/streams/tests.rs": ["rust", "ffmpeg"],
            ".config/nextest.toml": ["rust", "nodes", "ffmpeg", "model-servers"],
            "tests/model-servers/convert.py": ["model-servers"],
            "tests/full/model_servers.rs": ["rust", "nodes", "model-servers"],
            "tests/providers/ldap.py": ["active-directory"],
            "api/client/src/new.ts": ["web", "rust", "nodes", "ffmpeg", "active-directory", *BROWSER],
            "api/client/src/new.test.ts": ["web"],
            "docs/other.md": [],
            "docs/tested.md": ["browser/one.mjs"],
            "api/src/SERVED.md": product,
            "unknown": UNITS,
        }.items():
            with self.subTest(file):
                self.write(file, "changed")
                self.assertEqual(self.records("pending"), expected)
            self.records("start")
            self.records("passed")

    def test_deleting_a_file_is_a_change_and_restoring_it_brings_the_results_back(self):
        self.shell("git add . && rm tests/browser/lib/page.mjs")
        self.assertEqual(self.records("pending"), BROWSER)
        self.shell("git checkout .")
        self.assertEqual(self.records("pending"), [])

    def test_another_version_of_a_program_repeats_its_part(self):
        self.write(".run/test/environment/browser", "version 2")
        self.assertEqual(self.records("pending"), BROWSER)

    def test_a_unit_that_fails_in_a_fresh_run_loses_its_earlier_pass(self):
        self.records("start", ["web"])
        self.assertEqual(self.records("pending"), ["web"])

    def test_a_change_during_the_run_is_not_recorded_as_tested(self):
        self.records("start")
        self.write("tests/browser/two.mjs", "changed")
        self.records("passed")
        self.assertEqual(self.records("pending"), ["browser/two.mjs"])
