@echo off
rem See cairn --help. Without "call", the other script takes over, and the arguments are not expanded once more.
"%~dp0..\engine\bin\cairn.cmd" %*
