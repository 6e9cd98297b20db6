@echo off
rem Shared by the launchers for Windows. Sets CLASSPATH, and CAIRN_JAVA to the start of the command line. Unlike launcher.sh it builds nothing.
rem
rem   call launcher.cmd MODULE
rem
rem Environment: JAVA_HOME for the JDK to run on, CAIRN_CLASSPATH for another class path.

for %%d in ("%~dp0..\..") do set "CAIRN_ROOT=%%~fd"
set "CAIRN_TARGET=%CAIRN_ROOT%\%~1\target"

set "CLASSPATH=%CAIRN_CLASSPATH%"
if defined CAIRN_CLASSPATH goto java
set "CLASSPATH=%CAIRN_ROOT%\lib\*"
if exist "%CAIRN_ROOT%\lib\jvm.flags" goto java
if not exist "%CAIRN_TARGET%\classpath" goto unbuilt
for /f "usebackq delims=" %%p in ("%CAIRN_TARGET%\classpath") do set "CLASSPATH=%CAIRN_TARGET%\classes;%%p"

:java
set "CAIRN_JAVA=java"
if not defined JAVA_HOME goto flags
if not exist "%JAVA_HOME%\bin\java.exe" goto nojava
set CAIRN_JAVA="%JAVA_HOME%\bin\java.exe"

:flags
set CAIRN_JAVA=%CAIRN_JAVA% --add-exports java.base/jdk.internal.misc=ALL-UNNAMED --enable-native-access=ALL-UNNAMED -Dslf4j.internal.verbosity=ERROR
exit /b 0

:unbuilt
echo cairn: not built yet: run mvn -B -DskipTests package in "%CAIRN_ROOT%" 1>&2
exit /b 1

:nojava
echo cairn: JAVA_HOME has no bin\java.exe: point it at a JDK 17 or newer, or unset it 1>&2
exit /b 1
