@rem Says that Linux is needed.
@"%~dp0..\tools\test.cmd"
