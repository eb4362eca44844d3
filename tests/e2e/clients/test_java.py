"""This runs the JUnit tests of the Java library, which cover interrupts, futures, the fixture and parsers."""
from e2e.clients import java
from support.run import Run


def test_the_junit_tests_pass(run: Run) -> None:
    java.build()
    java.maven('test', GAVELD=str(run.programs.absolute() / 'gaveld'))
    assert list((java.BUILT / 'target/surefire-reports').glob('TEST-*.xml'))
